/** The commit metadata through which a run tells the readers of its output how far its event time has advanced. */

/**
 * What a partition's watermark waits for: unread records, the next record of a producer, the wall clock, an upstream run, or an
 * open transaction. These strings are stored in commits.
 */
const WATERMARK_REASONS = ['backlog', 'producers', 'idle', 'writer', 'transaction'] as const

export type WatermarkReason = (typeof WATERMARK_REASONS)[number]

/** In a list of `topicHash` values, stands for more topics than the list can hold. */
export const ANY_TOPIC = '*'

/** Times are milliseconds since 1970, and −Infinity if unknown. Topics are listed by their `topicHash`. */
export interface CommittedWatermark {
  /** The watermark of the output that was committed with this offset. */
  readonly outputMs: number
  /** The watermark of the input partition. */
  readonly inputMs: number
  readonly reason: WatermarkReason
  /** The number of partitions of the input topic. */
  readonly partitionCount: number
  /** The highest trusted event time from producers, and the highest one that is not trusted yet. */
  readonly producerMs: number
  readonly suspectMs: number
  /** The newest record's event time, and how far that was behind the clock of the record's producer or writer. */
  readonly newestMs: number
  readonly delayMs: number
  /** The output's watermark is the lowest `outputMs` of all partitions of these topics. */
  readonly inputs: readonly string[]
  /** The inputs of the run's other stages, if it has any. */
  readonly siblings?: readonly string[] | undefined
  readonly outputs: readonly string[]
  /** How far the watermark of some output topics is ahead of `outputMs`, because the slowest branch does not write them. */
  readonly leads?: ReadonlyMap<string, number> | undefined
  /** The other topics that the watermark depends on. A reader that finds its own input here is part of a cycle. */
  readonly upstream: readonly string[]
  /** The groups of the runs that write the input topic, beginning with the one whose watermark is lowest. */
  readonly writers: readonly string[]
  /** Those of `writers` that no record of the input topic has named. */
  readonly unprovenWriters?: readonly string[] | undefined
  /** The groups that name the input topic as an output, but for which the run no longer waits. */
  readonly ignoredWriters?: readonly string[] | undefined
  /** The input's `idleMs`, unless that is the default. */
  readonly idleMs?: number | undefined
  /** Whether the task has open windows, timers or buffered records. Undefined in a run without state. */
  readonly owesResults?: boolean | undefined
}

const FIELD =
  /^(?:(?:-?\d{1,16})?,){2}[a-z]+,\d{1,9},(?:(?:-?\d{1,16})?,){3}\d{1,16}(?:,[\da-z.*+]*){3},[^,]*(?:,|$)/
const LEAD = /([\da-z]+)\+(\d{1,16})(?:\.|$)/g

/** A short, stable name for a topic: its FNV-1a hash in base 36. */
export function topicHash(topic: string): string {
  let hash = 0x811c9dc5
  for (let at = 0; at < topic.length; at++) hash = Math.imul(hash ^ topic.charCodeAt(at), 0x01000193)
  return (hash >>> 0).toString(36)
}

/** Ignores trailing values, so that a later release can append some. */
export function parseWatermark(text: string): CommittedWatermark | undefined {
  const parts = text.split(',')
  const reason = WATERMARK_REASONS.find((each) => each === parts[2])
  if (reason === undefined || !FIELD.test(text)) return undefined
  const number = (at: number): number => (parts[at] === '' ? -Infinity : Number(parts[at]))
  const list = (at: number, separator = '.'): string[] => parts[at]!.split(separator).filter(Boolean)
  const [inputs, siblings] = parts[8]!.split('+').map((hashes) => hashes.split('.').filter(Boolean))
  const leads = [...(parts[12] ?? '').matchAll(LEAD)].map(([, hash, ms]) => [hash!, Number(ms)] as const)
  const groups = (at: number): string[] =>
    list(at, '/').map((group) => group.replaceAll(/%(?:25|2C|2F|3B)/g, decodeURIComponent))
  const writers = groups(11)
  const [unproven = '', idle = '', owes = '', ignored = ''] = parts.slice(13)
  return {
    outputMs: number(0),
    inputMs: number(1),
    reason,
    partitionCount: number(3),
    producerMs: number(4),
    suspectMs: number(5),
    newestMs: number(6),
    delayMs: number(7),
    inputs: inputs!,
    ...(siblings && { siblings }),
    outputs: list(9),
    ...(leads.length > 0 && { leads: new Map(leads) }),
    upstream: list(10),
    writers,
    ...(/^[01]+$/.test(unproven) && { unprovenWriters: writers.filter((_, at) => unproven[at] === '1') }),
    ...(/^(?:\d{1,16}|Infinity)$/.test(idle) && { idleMs: Number(idle) }),
    ...(/^[01]$/.test(owes) && { owesResults: owes === '1' }),
    ...(ignored !== '' && { ignoredWriters: groups(16) }),
  }
}

export function formatWatermark(field: CommittedWatermark): string {
  const time = (ms: number): number | string => (ms === -Infinity ? '' : Math.floor(ms))
  const groups = (names: readonly string[]): string =>
    names.map((group) => group.replaceAll(/[%,/;]/g, encodeURIComponent)).join('/')
  const { writers, unprovenWriters = [], ignoredWriters = [], idleMs, owesResults } = field
  const optional = [
    [...(field.leads ?? [])].map(([hash, ms]) => `${hash}+${time(ms)}`).join('.'),
    unprovenWriters.length === 0
      ? ''
      : writers.map((group) => Number(unprovenWriters.includes(group))).join(''),
    idleMs === undefined ? '' : Math.ceil(idleMs),
    owesResults === undefined ? '' : Number(owesResults),
    groups(ignoredWriters),
  ]
  while (optional.at(-1) === '') optional.pop()
  return [
    time(field.outputMs),
    time(field.inputMs),
    field.reason,
    field.partitionCount,
    ...[field.producerMs, field.suspectMs, field.newestMs, field.delayMs].map(time),
    field.inputs.join('.') + (field.siblings?.length ? `+${field.siblings.join('.')}` : ''),
    ...[field.outputs, field.upstream].map((hashes) => hashes.join('.')),
    groups(writers),
    ...optional,
  ].join()
}
