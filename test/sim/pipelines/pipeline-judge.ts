/** Compares each topic that runs have written with the plain computation. Only the first difference counts, because later ones follow from it. */
import { deadlineOf, type Disturbance, IDLE_MS, RETRY_DELAY_MS, WATERMARK_COMMIT_MS } from './delays.ts'
import { isRevising, stepsOf, topicsOf } from './flow.ts'
import { DISORDER_MS_MAX, type InputRecord } from './pipeline-input.ts'
import type { PipelinePlan } from './pipeline-plan.ts'
import { PlainComputation } from './plain-computation.ts'
import {
  type Finding,
  type Report,
  type Result,
  type Row,
  type TopicRows,
  rowText,
  some,
  without,
} from './row.ts'

export interface Evidence {
  /** By topic. A key's results are in the order of their offsets. */
  readonly results: Map<string, Result[]>
  /** By group. */
  readonly reports: Map<string, Report[]>
  readonly disturbances: readonly Disturbance[]
  /** When old input was written; −Infinity for live input. */
  readonly importMs: number
  /** How far the idle partitions of `workerClock.run` lag because they follow a slow clock that no record has disproved. */
  readonly slowClockMs: number
}

export function judge(plan: PipelinePlan, input: readonly InputRecord[], evidence: Evidence): Finding | null {
  const { results, reports, disturbances } = evidence
  const topics = new Map(
    [...plan.sources, ...plan.tables].map((topic) => [topic, producedRows(plan, topic, input, evidence)]),
  )
  let busyMs = 0
  for (const run of plan.runs) {
    const plain = new PlainComputation({ plan, run, topics, results, reports: reports.get(run.group)! })
    // Without all revisions, the reports of later steps can't be explained yet.
    if (plain.finding !== null)
      return [
        plain.finding[0],
        plain.finding[1] +
          (plain.unexplained.length > 0
            ? `, and ${run.group} reports ${some(plain.unexplained.map(reportText))}`
            : ''),
      ]
    if (plain.unexplained.length > 0)
      return ['nothing-late', `${run.group} reports ${some(plain.unexplained.map(reportText))}`]
    busyMs += plain.busyMs
    for (const [topic, { rows, lagMs }] of plain.outputs) {
      const other = topics.get(topic) ?? { rows: [], lagMs }
      const expected = [...other.rows, ...rows]
      topics.set(topic, { rows: expected, lagMs: Math.max(lagMs, other.lagMs) })
      if (topic === run.output && run !== plan.runs.findLast(({ output }) => output === topic)) continue
      const found = results.get(topic)!
      const catchUpMs = busyMs + catchUpMsOf(plan)
      const finding =
        judgeValues(expected, found) ??
        judgeOrder(expected, found) ??
        judgeDelays(expected, found, ({ dueMs }) => deadlineOf(dueMs + busyMs, disturbances, catchUpMs))
      if (finding !== null) return [finding[0], `${topic} ${finding[1]}`]
    }
  }
  return null
}

/** Once `judge` has accepted both, equal reports imply equal results, apart from the revisions and what follows from them. */
export function judgeReplay({ runs }: PipelinePlan, first: Evidence, replay: Evidence): Finding | null {
  if (runs.some(({ flow, ends }) => stepsOf(flow, ...ends).some(isRevising))) return null
  const textsOf = ({ reports }: Evidence): string[] => [...reports.values()].flat().map(reportText)
  const [added, removed] = [
    without(textsOf(replay), textsOf(first)),
    without(textsOf(first), textsOf(replay)),
  ]
  return added.length + removed.length === 0
    ? null
    : ['same-replay', `it reports ${some(added)} instead of ${some(removed)}`]
}

function producedRows(
  { timeFrom, grownSource, workerClock, runs }: PipelinePlan,
  topic: string,
  input: readonly InputRecord[],
  { importMs, slowClockMs }: Evidence,
): TopicRows {
  const records = input.filter((record) => record.topic === topic)
  const rows = records.map(({ key, id, timeMs, sendMs, mayBeReported }) => ({
    key,
    value: id === null ? null : { id },
    timeMs,
    mayBeReported,
    dueMs: Math.max(sendMs, importMs),
    series: topic === grownSource ? [] : [`${topic}/${key}`],
    mayBeUnsorted: true,
  }))
  // Delayed records keep a partition from becoming idle. With times from values, the idle watermark keeps their delay too.
  const delays = records.map(
    ({ sendMs, aheadMs, timeMs }) => Math.max(sendMs, importMs) + Math.min(0, aheadMs) - timeMs,
  )
  const hasDelay = timeFrom === 'value' || importMs === -Infinity
  const slowRun = workerClock && runs[workerClock.run]!
  const isReadSlowly = slowRun !== null && topicsOf(slowRun.flow, ...slowRun.ends).includes(topic)
  return {
    rows,
    lagMs:
      IDLE_MS + (isReadSlowly ? slowClockMs : 0) + Math.max(DISORDER_MS_MAX, ...(hasDelay ? delays : [])),
  }
}

/** After a disturbance, the sources must become idle again, and their watermarks must pass every topic. */
function catchUpMsOf({ runs }: PipelinePlan): number {
  const stages = runs.flatMap(({ flow, ends }) => [
    flow,
    ...stepsOf(flow, ...ends).filter(({ kind }) => kind === 'keyBy'),
  ])
  return (
    IDLE_MS +
    stages.length * WATERMARK_COMMIT_MS +
    runs.filter(({ method }) => method === 'retrying').length * RETRY_DELAY_MS
  )
}

function judgeValues(expected: readonly Row[], found: readonly Result[]): Finding | null {
  const [expectedTexts, foundTexts] = [expected.map(rowText), found.map(rowText)]
  const [extra, missing] = [without(foundTexts, expectedTexts), without(expectedTexts, foundTexts)]
  if (extra.length > 0) return ['plain-results', `has ${some(extra)} instead of ${some(missing)}`]
  return missing.length === 0 ? null : ['all-accounted-for', `lacks ${some(missing)}`]
}

/** Each series must be a subsequence of the results. */
function judgeOrder(expected: readonly Row[], found: readonly Result[]): Finding | null {
  const places = Map.groupBy(found.keys(), (at) => rowText(found[at]!))
  const lasts = new Map<string, number>()
  for (const row of expected)
    for (const series of row.series) {
      const lastAt = lasts.get(series) ?? -1
      const at = places.get(rowText(row))!.find((each) => each > lastAt)
      if (at === undefined)
        return ['in-order', `has ${rowText(row)} before ${rowText(found[lastAt]!)}, in the series ${series}`]
      lasts.set(series, at)
    }
  return null
}

function judgeDelays(
  expected: readonly Row[],
  found: readonly Result[],
  deadlineMsOf: (row: Row) => number,
): Finding | null {
  const copies = Map.groupBy(found, rowText)
  for (const row of expected.toSorted((one, other) => one.dueMs - other.dueMs)) {
    const excessMs = copies.get(rowText(row))!.shift()!.seenMs - deadlineMsOf(row)
    if (excessMs > 0)
      return [
        'in-time',
        `got ${rowText(row)} ${Math.ceil(excessMs)} ms after its deadline, which was ${Math.ceil(deadlineMsOf(row) - row.timeMs)} ms after its time`,
      ]
  }
  return null
}

function reportText(report: Report): string {
  return `${rowText(report)} ${report.reason} ${report.step}`.trim()
}
