/** Converts `CommitMetadata` to and from its stored text, `topic:TAG;name:value;name:value`. */
import { THROTTLE_REASONS } from './commit-metadata.ts'
import type { CommitMetadata, OffsetCounts, StateStatistics } from './commit-metadata.ts'
import { formatWatermark, parseWatermark } from './watermark-field.ts'

interface FieldCodec<Value> {
  /** The stored name, which must never change. */
  readonly name: string
  /** @returns undefined for a malformed value */
  parse(text: string): Value | undefined
  format(value: Value): string
}

type FieldKey = Exclude<keyof CommitMetadata, 'topic' | 'unknown'>

const TOPIC_PREFIX = 'topic:'
/** Kafka's default for `offset.metadata.max.bytes`. */
const BYTES_MAX = 4096
const STATISTICS = /^(-?\d{1,16})?,(\d{1,15}),(\d{1,2})?((?:,[\w-]{1,64}=\d{1,15}\/\d{1,15}){0,32})$/

/** Fields are written in this order. Earlier releases recognize `tries` and `alone` only as the first field. */
const FIELDS: { readonly [Key in FieldKey]: FieldCodec<NonNullable<CommitMetadata[Key]>> } = {
  tries: {
    name: 'tries',
    parse: (text) => (text.length > 3 ? undefined : parseNumber(text)),
    format: String,
  },
  alone: {
    name: 'alone',
    parse(text) {
      const found = /^(\d{1,15}) crashes:(\d{1,3})$/.exec(text)
      return found ? { endOffset: Number(found[1]), crashes: Number(found[2]) } : undefined
    },
    format: ({ endOffset, crashes }) => `${endOffset} crashes:${crashes}`,
  },
  suspects: { name: 'suspects', parse: parseCounts, format: formatCounts },
  entryTries: { name: 'entry-tries', parse: parseCounts, format: formatCounts },
  throttle: {
    name: 'brake',
    parse: (text) => THROTTLE_REASONS.find((each) => each === text),
    format: String,
  },
  stopped: { name: 'stopped', parse: parseNumber, format: String },
  skipped: { name: 'skipped', parse: parseNumber, format: String },
  at: {
    name: 'at',
    parse(text) {
      const found = /^(\d{1,15}),(-1|\d{1,10}),(.*)$/.exec(text)
      if (found === null) return undefined
      return { offset: Number(found[1]), leaderEpoch: Number(found[2]), topicIdPrefix: found[3]! }
    },
    format: ({ offset, leaderEpoch, topicIdPrefix }) => `${offset},${leaderEpoch},${topicIdPrefix}`,
  },
  done: { name: 'done', parse: String, format: String },
  failed: { name: 'failed', parse: parseCounts, format: formatCounts },
  step: { name: 'step', parse: String, format: String },
  watermark: { name: 'watermark', parse: parseWatermark, format: formatWatermark },
  checkpoint: { name: 'state', parse: parseNumber, format: String },
  parts: { name: 'parts', parse: parseCounts, format: formatCounts },
  statistics: { name: 'figures', parse: parseStatistics, format: formatStatistics },
  due: { name: 'due', parse: parseNumber, format: String },
  known: { name: 'known', parse: String, format: String },
  since: { name: 'since', parse: parseNumber, format: String },
}
const ENTRIES = /* @__PURE__ */ Object.entries(FIELDS) as [FieldKey, FieldCodec<unknown>][]

/** Never throws. Other clients' metadata, which begins with neither `topic:` nor `;`, gives an empty object. */
export function parseCommitMetadata(text: string | null | undefined): CommitMetadata {
  if (!text?.startsWith(TOPIC_PREFIX) && !text?.startsWith(';')) return {}
  const [head, ...parts] = text.split(';')
  const metadata: Record<string, unknown> = head ? { topic: head.slice(TOPIC_PREFIX.length) } : {}
  const unknown: string[] = []
  for (const part of parts) {
    const [key, field] =
      ENTRIES.find(([, { name }]) => part[name.length] === ':' && part.startsWith(name)) ?? []
    const value = field?.parse(part.slice(field.name.length + 1))
    if (key === undefined || value === undefined || key in metadata) unknown.push(part)
    else metadata[key] = value
  }
  return unknown.length === 0 ? metadata : { ...metadata, unknown }
}

/** If the text would be too long for the brokers, it leaves out the statistics of the stores with the fewest keys. */
export function formatCommitMetadata(metadata: CommitMetadata): string {
  let text = metadata.topic === undefined ? '' : TOPIC_PREFIX + metadata.topic
  for (const [key, field] of ENTRIES)
    if (metadata[key] !== undefined) text += `;${field.name}:${field.format(metadata[key])}`
  text = [text, ...(metadata.unknown ?? [])].join(';')
  const { statistics } = metadata
  if (text.length <= BYTES_MAX || !statistics?.stores.length) return text
  const stores = statistics.stores.toSorted((one, other) => other.keys - one.keys).slice(0, -1)
  return formatCommitMetadata({ ...metadata, statistics: { ...statistics, stores } })
}

function parseNumber(text: string): number | undefined {
  return /^\d{1,16}$/.test(text) ? Number(text) : undefined
}

function parseCounts(text: string): OffsetCounts | undefined {
  const found = [...text.matchAll(/(\d{1,15})x(\d{1,9})/g)]
  return found.length === 0 ? undefined : found.map(([, offset, count]) => [Number(offset), Number(count)])
}

function formatCounts(counts: OffsetCounts): string {
  return counts.map(([offset, count]) => `${offset}x${count}`).join()
}

function parseStatistics(text: string): StateStatistics | undefined {
  const [, eventTime, late, percent, sizes] = STATISTICS.exec(text) ?? []
  if (sizes === undefined) return undefined
  return {
    stores: [...sizes.matchAll(/,([\w-]+)=(\d+)\/(\d+)/g)].map(([, name, keys, bytes]) => ({
      name: name!,
      keys: Number(keys),
      bytes: Number(bytes),
    })),
    eventTime: eventTime === undefined ? null : Number(eventTime),
    late: Number(late),
    restorePercent: percent === undefined ? null : Number(percent),
  }
}

function formatStatistics({ stores, eventTime, late, restorePercent }: StateStatistics): string {
  const sizes = stores.map(({ name, keys, bytes }) => `,${name}=${keys}/${bytes}`).join('')
  return `${eventTime ?? ''},${late},${restorePercent ?? ''}${sizes}`
}
