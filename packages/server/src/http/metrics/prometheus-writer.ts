/**
 * Writes Prometheus' text format, version 0.0.4. No client library is used, because it would keep thousands of series in memory
 * and need each one set before every scrape.
 */
import type { DurationHistogram } from '@millrace/base'
import type { Metric } from './metric.ts'

export const PROMETHEUS_CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

const QUANTILES = [0.5, 0.75, 0.95, 0.99, 0.999] as const
/** Samples written before yielding to other requests: about a millisecond of work. */
const SAMPLES_PER_YIELD = 2000

/** Formatted labels, reusable for all samples that share them. */
export type LabelText = string & { readonly '~labels': true }

export function formatLabels(labels: Readonly<Record<string, string | number>>): LabelText {
  const parts = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(String(value))}"`)
  return parts.join(',') as LabelText
}

const NO_LABELS = formatLabels({})

function escapeLabel(value: string): string {
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')
}

export class PrometheusWriter {
  #text = ''
  #samples = 0

  /** Writes the HELP and TYPE lines, which must precede the metric's samples. */
  begin(metric: Metric): void {
    const { name, text, type } = metric
    this.#text += `# HELP ${name} ${text.replaceAll('\\', '\\\\')}\n# TYPE ${name} ${type}\n`
  }

  add({ name }: Metric, value: number, labels: LabelText = NO_LABELS): void {
    this.#writeSample(name, labels, value)
  }

  /** Writes a metric's header and one sample without labels. */
  writeSingle(metric: Metric, value: number): void {
    this.begin(metric)
    this.add(metric, value)
  }

  /** Takes the quantiles from `recent`, and the sum and count from `all`. */
  addSummary(
    { name }: Metric,
    all: DurationHistogram,
    recent: DurationHistogram,
    labels: LabelText = NO_LABELS,
    msPerUnit = 1,
  ): void {
    for (const share of QUANTILES) {
      const quantile = formatLabels({ quantile: share })
      const both = labels === '' ? quantile : (`${labels},${quantile}` as LabelText)
      this.#writeSample(name, both, recent.quantile(share) / msPerUnit)
    }
    this.#writeSample(`${name}_sum`, labels, all.sumMs / msPerUnit)
    this.#writeSample(`${name}_count`, labels, all.count)
  }

  /** Call between samples: yields to the event loop every `SAMPLES_PER_YIELD` samples. */
  async maybeYield(): Promise<void> {
    if (this.#samples < SAMPLES_PER_YIELD) return
    this.#samples = 0
    await new Promise((resolve) => setImmediate(resolve))
  }

  toString(): string {
    return this.#text
  }

  #writeSample(name: string, labels: LabelText, value: number): void {
    this.#samples++
    this.#text += labels === '' ? `${name} ${value}\n` : `${name}{${labels}} ${value}\n`
  }
}
