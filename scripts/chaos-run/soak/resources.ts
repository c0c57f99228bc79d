/** The resources that must not keep growing, and the verdict on a run's samples. It is pure. */
import { type Trend, trendOf } from './trend.ts'

const MIB = 2 ** 20

/** A tolerance is what a resource may gain from one third of the samples to the next, twice, without a leak. */
export const RESOURCES = {
  heapBytes: { label: 'live heap (MiB)', unit: MIB, tolerance: 2 * MIB },
  bufferBytes: { label: 'live buffers (MiB)', unit: MIB, tolerance: 4 * MIB },
  /** The allocators keep freed memory, so only a large leak of native memory shows here. */
  residentBytes: { label: 'resident memory (MiB)', unit: MIB, tolerance: 48 * MIB },
  descriptors: { label: 'descriptors', unit: 1, tolerance: 20 },
  threads: { label: 'threads', unit: 1, tolerance: 2 },
  files: { label: 'files', unit: 1, tolerance: 25 },
  dataBytes: { label: 'data (MiB)', unit: MIB, tolerance: MIB / 4 },
  series: { label: 'metric series', unit: 1, tolerance: 25 },
} as const

export type Resource = keyof typeof RESOURCES
export type Usage = Readonly<Record<Resource, number>>
export type Phase = 'lull' | 'peak'

export interface Sample {
  readonly node: number
  readonly phase: Phase
  /** Since the load began. */
  readonly atMs: number
  readonly usage: Usage
}

export interface ResourceTrend extends Trend {
  readonly node: number
  readonly phase: Phase
  readonly resource: Resource
}

/** By then, every kind of state has begun to expire. */
export const WARM_UP_MS_MIN = 120_000
/** Caches and V8's optimizations take longer to settle, so a long run leaves out more. */
const WARM_UP_SHARE = 0.2

/** Compares peaks with peaks and lulls with lulls. @returns nothing for a node and phase with too few samples */
export function resourceTrends(samples: readonly Sample[]): ResourceTrend[] {
  const warmUpMs = Math.max(WARM_UP_MS_MIN, WARM_UP_SHARE * (samples.at(-1)?.atMs ?? 0))
  const settled = samples.filter(({ atMs }) => atMs >= warmUpMs)
  return [...Map.groupBy(settled, ({ node, phase }) => `${node} ${phase}`).values()].flatMap((like) =>
    (Object.keys(RESOURCES) as Resource[]).flatMap((resource) => {
      const { node, phase } = like[0]!
      const trend = trendOf(
        like.map(({ usage }) => usage[resource]),
        RESOURCES[resource].tolerance,
      )
      return trend === null ? [] : [{ node, phase, resource, ...trend }]
    }),
  )
}
