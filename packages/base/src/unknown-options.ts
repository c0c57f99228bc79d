/**
 * Describes an option that a public function doesn't know, and suggests the name that the caller may have meant.
 *
 * Invariant: a message never shows an option's value, which may be a secret.
 */
import { nearestName } from './nearest-name.ts'

/**
 * Our options, each with the names that kafkajs, BullMQ, Java's clients and other functions of ours have for it. The first entry that
 * begins with an option of the function is suggested. Names that differ only by a unit or a few letters need no entry.
 */
export type OtherNames = Readonly<Record<string, string>>

/** Only the names that a producer needs, or that several packages share, because this table is in every producer's bundle. */
const OTHER_NAMES: OtherNames = {
  bootstrap: 'brokers bootstrapServers bootstrapBrokers metadataBrokerList connection',
  log: 'logger logLevel logCreator',
  connectTimeoutMs: 'connectionTimeout',
  enableIdempotence: 'idempotent',
  inFlightMax: 'maxInFlightRequests maxInFlightRequestsPerConnection',
  partitioner: 'createPartitioner',
  compression: 'compressionType',
  batchBytes: 'batchSize',
  bufferBytes: 'bufferMemory',
  requestBytesMax: 'maxRequestSize',
  attempts: 'retries maxAttempts',
  backoffMs: 'backoff delay initialRetryTime',
  backoffMaxMs: 'maxRetryTime',
  retryBackoffMs: 'retry',
  id: 'jobId',
  cron: 'repeat pattern',
  timeZone: 'tz',
  partitions: 'numPartitions',
  settings: 'config configs',
}

/** Advice for options that other libraries take in another call than we do. */
const OTHER_CALLS: Readonly<Record<string, string>> = {
  'to send a record later, use producer.schedule': 'delay delayMs repeat cron',
  "pass from: 'earliest' to read, subscribe or run": 'fromBeginning',
  'set group on the Consumer': 'group groupId',
  'set it on the Producer': 'acks compression',
  'pass it to run or work': 'concurrency',
  'set retry: { attempts, backoffMs } on the record, or pass it to run or work': 'attempts backoff',
}

/** @param otherNames further entries for `OTHER_NAMES` */
export function describeUnknownName(
  what: string,
  option: string,
  known: readonly string[],
  otherNames?: OtherNames,
): string {
  return `${what} has no option ${option}: ${suggest(option, known, otherNames) ?? `it has ${known.join(', ')}`}`
}

function suggest(option: string, known: readonly string[], otherNames: OtherNames = {}): string | undefined {
  // Java's clients write `use.latest.version` for `useLatestVersion`.
  const name = option.replaceAll(/[._-]([a-z])/g, (_, letter: string) => letter.toUpperCase())
  const lookUp = (table: OtherNames): string[] =>
    Object.keys(table).filter((key) => table[key]!.split(' ').includes(name))
  const ours = [name, ...lookUp(otherNames), ...lookUp(OTHER_NAMES)].find((text) =>
    known.includes(text.split(':')[0]!),
  )
  const [advice] = lookUp(OTHER_CALLS)
  if (ours === undefined && advice !== undefined && !known.includes(`${name}Ms`)) return advice
  const nearest = ours ?? nearestName(name, known) ?? findNameContaining(name, known)
  return nearest && `did you mean ${nearest}?`
}

/** Other clients' option names often lack our prefix or unit, such as `linger` for `lingerMs`. */
function findNameContaining(option: string, known: readonly string[]): string | undefined {
  const part = option.toLowerCase()
  return part.length < 4 ? undefined : known.find((name) => name.toLowerCase().includes(part))
}
