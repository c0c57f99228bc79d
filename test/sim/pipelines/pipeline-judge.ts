/** Compares each topic that runs have written with the plain computation. Only the first difference counts, because later ones follow from it. */
import type { InputRecord } from './pipeline-input.ts'
import type { PipelinePlan } from './pipeline-plan.ts'
import { PlainComputation, type Report, type Row } from './plain-computation.ts'
import { idOf } from './step-logic.ts'

export interface Evidence {
  /** By topic. */
  readonly results: Map<string, Row[]>
  /** By group. */
  readonly reports: Map<string, Report[]>
}

/** Only `all-accounted-for` can still be resolved by waiting. */
export type Finding = readonly [
  invariant: 'nothing-late' | 'plain-results' | 'all-accounted-for' | 'same-replay',
  text: string,
]

const SHOWN_MAX = 3

export function judge(
  { runs }: PipelinePlan,
  input: readonly InputRecord[],
  { results, reports }: Evidence,
): Finding | null {
  const rows = input.map((record) => ({
    ...record,
    value: { id: record.id ?? '' },
    isDeletion: record.id === null,
  }))
  const topics: Map<string, Row[]> = Map.groupBy(rows, ({ topic }) => topic)
  for (const run of runs) {
    const { group, output } = run
    const plain = new PlainComputation(run, topics, reports.get(group) ?? [])
    if (plain.unexplained.length > 0)
      return ['nothing-late', `${group} reports ${some(plain.unexplained.map(reportText))}`]
    if (plain.unreported.length > 0)
      return ['all-accounted-for', `${group} does not report ${some(plain.unreported.map(rowText))}`]
    topics.set(output, [...(topics.get(output) ?? []), ...plain.results])
    if (run !== runs.findLast((each) => each.output === output)) continue
    const [expected, found] = [topics.get(output)!.map(rowText), (results.get(output) ?? []).map(rowText)]
    const [extra, missing] = [without(found, expected), without(expected, found)]
    if (extra.length > 0) return ['plain-results', `${output} has ${some(extra)} instead of ${some(missing)}`]
    if (missing.length > 0) return ['all-accounted-for', `${output} lacks ${some(missing)}`]
  }
  return null
}

/** Once `judge` has accepted both, equal reports imply equal results. */
export function judgeReplay(first: Evidence, replay: Evidence): Finding | null {
  const textsOf = ({ reports }: Evidence): string[] => [...reports.values()].flat().map(reportText)
  const [added, removed] = [
    without(textsOf(replay), textsOf(first)),
    without(textsOf(first), textsOf(replay)),
  ]
  return added.length + removed.length === 0
    ? null
    : ['same-replay', `it reports ${some(added)} instead of ${some(removed)}`]
}

function rowText({ key, value, timeMs }: Row): string {
  return `${timeMs} ${key} ${idOf(value)}`
}

function reportText({ id, reason, step }: Report): string {
  return `${id} ${reason} ${step}`.trim()
}

/** The difference of two multisets. */
function without(all: readonly string[], others: readonly string[]): string[] {
  const unused = Map.groupBy(others, (text) => text)
  return all.filter((text) => unused.get(text)?.pop() === undefined)
}

function some(texts: readonly string[]): string {
  return `${texts.length} records {${texts.toSorted().slice(0, SHOWN_MAX).join('; ')}}`
}
