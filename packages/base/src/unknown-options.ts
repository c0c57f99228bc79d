/**
 * Finds the options that a public function doesn't know, and suggests the name that the caller may have meant.
 *
 * Invariant: a message never shows an option's value, which may be a secret.
 */
import { nearestName } from './nearest-name.ts'

/**
 * The options of a function, as the keys of an object, which the compiler checks against `Options`. A list must be made from such an
 * object: `Object.keys({ … } satisfies Record<keyof Options, true>)`.
 */
export type KnownOptions<Options> = Readonly<Record<keyof Options, unknown>> | readonly string[]

interface OptionWarnings {
  warn(cause: string, message: string, fields?: object): void
  /** Saves the search for a suggestion when a frequent call repeats its mistake. */
  hasReported?(cause: string): boolean
}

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

/**
 * Warns of each unknown option.
 * @param what the class or method that takes the options, such as `Producer` or `subscribe`
 * @param otherNames further entries for `OTHER_NAMES`
 */
export function warnOfUnknownOptions<Options>(
  warnings: OptionWarnings,
  what: string,
  options: Options | undefined,
  known: KnownOptions<NoInfer<Options>>,
  otherNames: OtherNames = {},
): void {
  for (const option of findUnknown(options, known)) {
    const cause = `option:${what}:${option}`
    if (warnings.hasReported?.(cause)) continue
    const { nearest, hint } = suggest(option, namesOf(known), otherNames)
    const message = `${what} has no option ${option}, and ignores it${hint ? `: ${hint}` : ''}`
    warnings.warn(cause, message, { option, nearest })
  }
}

/** @returns the message for an error about the first unknown option; null if there is none */
export function describeUnknownOption<Options>(
  what: string,
  options: Options | undefined,
  known: KnownOptions<NoInfer<Options>>,
): string | null {
  const [option] = findUnknown(options, known)
  return option === undefined ? null : describeUnknownName(what, option, namesOf(known))
}

/** @param otherNames further entries for `OTHER_NAMES` */
export function describeUnknownName(
  what: string,
  option: string,
  known: readonly string[],
  otherNames?: OtherNames,
): string {
  return `${what} has no option ${option}: ${suggest(option, known, otherNames).hint ?? `it has ${known.join(', ')}`}`
}

function findUnknown(options: unknown, known: object): string[] {
  // JavaScript callers may pass anything, and the indexes of a string or a list are not options.
  if (typeof options !== 'object' || options === null || Array.isArray(options)) return []
  return Object.keys(options).filter((name) =>
    Array.isArray(known) ? !known.includes(name) : !Object.hasOwn(known, name),
  )
}

function namesOf(known: object): readonly string[] {
  return Array.isArray(known) ? known : Object.keys(known)
}

function suggest(
  option: string,
  known: readonly string[],
  otherNames: OtherNames = {},
): Record<'nearest' | 'hint', string | undefined> {
  // Java's clients write `use.latest.version` for `useLatestVersion`.
  const name = option.replaceAll(/[._-]([a-z])/g, (_, letter: string) => letter.toUpperCase())
  const lookUp = (table: OtherNames): string[] =>
    Object.keys(table).filter((key) => table[key]!.split(' ').includes(name))
  const ours = [name, ...lookUp(otherNames), ...lookUp(OTHER_NAMES)].find((text) =>
    known.includes(text.split(':')[0]!),
  )
  const [advice] = lookUp(OTHER_CALLS)
  if (ours === undefined && advice !== undefined && !known.includes(`${name}Ms`))
    return { nearest: undefined, hint: advice }
  const nearest = ours ?? nearestName(name, known) ?? findNameContaining(name, known)
  return { nearest, hint: nearest && `did you mean ${nearest}?` }
}

/** Other clients' option names often lack our prefix or unit, such as `linger` for `lingerMs`. */
function findNameContaining(option: string, known: readonly string[]): string | undefined {
  const part = option.toLowerCase()
  return part.length < 4 ? undefined : known.find((name) => name.toLowerCase().includes(part))
}
