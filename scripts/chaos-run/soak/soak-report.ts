/** The figures and the verdict of a soak. It is pure. */
import { textTable } from '../text-table.ts'
import type { Ledger } from './ledger.ts'
import { type Resource, RESOURCES, type ResourceTrend, resourceTrends, type Sample } from './resources.ts'

export interface SoakResult {
  readonly records: Ledger['counts']
  /** How often each thing happened that the soak is meant to cause. */
  readonly events: Readonly<Record<string, number>>
  /** The nodes' warnings and the clients' errors, with their numbers. */
  readonly warnings: readonly (readonly [string, number])[]
  readonly samples: readonly Sample[]
  /** What is wrong, apart from growth. */
  readonly problems: readonly string[]
}

export function soakReport(result: SoakResult): { readonly text: string; readonly hasPassed: boolean } {
  const { records, events, warnings, samples } = result
  const trends = resourceTrends(samples)
  const growing = Map.groupBy(
    trends.filter(({ grows }) => grows),
    ({ node, resource }) => `${node} ${resource}`,
  )
  const problems = [...result.problems, ...[...growing.values()].map(([trend]) => growthProblem(trend!))]
  const gaps = gapsOf(result, trends)
  const figures = {
    'records acknowledged': records.acknowledged,
    'records read': records.read,
    'records aborted': records.aborted,
    'records uncertain': records.uncertain,
    'records lost, duplicated or misread': records.anomalies,
    ...events,
  }
  const verdict =
    problems.length > 0
      ? problems.map((problem) => `WRONG: ${problem}`)
      : gaps.length > 0
        ? [
            'PARTIAL: nothing is wrong, but the run does not show everything:',
            ...gaps.map((gap) => `  ${gap}`),
          ]
        : ['PASSED: no record was lost, and no resource keeps growing']
  const parts = [
    textTable(Object.entries(figures).map(([name, count]) => [name, String(count)])),
    ...(samples.length === 0 ? [] : [resourceTable(samples, trends)]),
    warningTable(warnings),
    verdict.join('\n'),
  ]
  return { text: parts.join('\n\n'), hasPassed: problems.length === 0 }
}

function gapsOf({ records, events }: SoakResult, trends: readonly ResourceTrend[]): string[] {
  const gaps = Object.entries({ 'acknowledged records': records.acknowledged, ...events })
    .filter(([, count]) => count === 0)
    .map(([name]) => `there were no ${name}`)
  if (trends.length === 0) gaps.push('it was too short to judge growth, which takes 4 minutes')
  if (records.expired > 0)
    gaps.push(`the reader fell behind retention, and missed ${records.expired} records`)
  return gaps
}

function growthProblem({ node, phase, resource, early, late }: ResourceTrend): string {
  const change = `from ${amount(resource, early)} to ${amount(resource, late)}`
  return `node ${node} keeps growing in ${RESOURCES[resource].label}: ${change} in ${phase}s`
}

/** A run that is too short for trends shows its first and last lull. */
function resourceTable(samples: readonly Sample[], trends: readonly ResourceTrend[]): string {
  const lulls = Map.groupBy(
    samples.filter(({ phase }) => phase === 'lull'),
    ({ node }) => node,
  )
  const cell = (resource: Resource, [node, own]: readonly [number, readonly Sample[]]): string => {
    const trend = trends.find(
      (each) => each.node === node && each.resource === resource && each.phase === 'lull',
    )
    const { early, late } = trend ?? { early: own[0]!.usage[resource], late: own.at(-1)!.usage[resource] }
    return `${amount(resource, early)} → ${amount(resource, late)}`
  }
  return textTable([
    ['in lulls, early → late', ...[...lulls.keys()].map((node) => `node ${node}`)],
    ...(Object.keys(RESOURCES) as Resource[]).map((resource) => [
      RESOURCES[resource].label,
      ...[...lulls].map((ofNode) => cell(resource, ofNode)),
    ]),
  ])
}

function warningTable(warnings: SoakResult['warnings']): string {
  if (warnings.length === 0) return 'no warnings'
  return [...Map.groupBy(warnings, ([message]) => message)]
    .map(([message, same]) => ({ message, total: same.reduce((sum, [, count]) => sum + count, 0) }))
    .toSorted((a, b) => b.total - a.total)
    .map(({ message, total }) => `${String(total).padStart(6)}  ${message}`)
    .join('\n')
}

function amount(resource: Resource, value: number): string {
  const { unit } = RESOURCES[resource]
  return (value / unit).toFixed(unit === 1 ? 0 : 1)
}
