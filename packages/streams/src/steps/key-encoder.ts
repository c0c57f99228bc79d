/**
 * Turns the keys of a `keyBy` with a serde into the bytes that state and partitions go by.
 *
 * If the keys meet those of a topic, they get the bytes that the topic's producers write. Otherwise they are canonical: the order
 * of an object's properties does not matter.
 */
import { asBuffer, isBytes } from '@millrace/base'
import { ConfigError, registrationOf, SerdeError } from '@millrace/client'
import type { Cluster, RawInput, SchemaWait, SchemaWriter, Serde } from '@millrace/client'
import { andThen } from './maybe-async.ts'
import type { MaybeAsync } from './maybe-async.ts'

export interface KeyedTopic {
  readonly name: string
  readonly key: Serde<unknown, never>
}

/** The topics around a `keyBy`. They are known only when the whole pipeline is planned. */
export interface KeyNeighbors {
  /** The topics that the stage after the `keyBy` reads directly. */
  readonly met: readonly KeyedTopic[]
  /** All topics that the pipeline reads or writes. */
  readonly all: readonly KeyedTopic[]
}

export interface EncodingContext {
  readonly task: { readonly cluster: Cluster }
  createSchemaWait(): SchemaWait
}

export class KeyEncoder {
  readonly serde: Serde<unknown, never>
  readonly #what: string
  readonly #topic: string
  readonly #findNeighbors: () => KeyNeighbors
  #neighbors: KeyNeighbors | null = null
  #writer: SchemaWriter | undefined

  /** @param topic the repartition topic @throws ConfigError */
  constructor(name: string, topic: string, serde: Serde<unknown, never>, findNeighbors: () => KeyNeighbors) {
    const given = serde as Partial<typeof serde> | null
    if (typeof given?.encode !== 'function' || typeof given.decode !== 'function')
      throw new ConfigError('the option serde of keyBy must be a serde, such as int32() or customers.key')
    this.serde = serde
    this.#what = `key of keyBy ${name}`
    this.#topic = topic
    this.#findNeighbors = findNeighbors
  }

  /** @returns null if the key is missing @throws SerdeError, or the error of a registry that is unavailable */
  encode(context: EncodingContext, key: unknown): MaybeAsync<string | Buffer | null> {
    if (key === null || key === undefined) return null
    if (this.#neighbors === null) this.#prepare(context.task.cluster)
    const serde = this.#writer?.serde ?? this.serde
    let check: Promise<unknown> | null | undefined
    let encoded: RawInput
    try {
      encoded = this.#serialize(serde.validation ?? serde, key)
      check = serde.validation?.check(key as never)
    } catch (error) {
      throw this.#createError(error)
    }
    // A serde may reuse its buffer, and the record is written later.
    const own = isBytes(encoded) ? Buffer.from(encoded) : encoded
    const checked = check?.catch((error: unknown) => Promise.reject(this.#createError(error)))
    return andThen(checked, () => (this.#writer && own !== null ? this.#stamp(context, own as Buffer) : own))
  }

  #prepare(cluster: Cluster): void {
    const { serde } = this
    const neighbors = this.#findNeighbors()
    const { met, all } = neighbors
    const isOwn = ({ key }: KeyedTopic): boolean => key === serde
    const like = met.find(isOwn) ?? met.find(({ key }) => registrationOf(key)) ?? all.find(isOwn)
    this.#writer = registrationOf(serde)?.writerAt({
      cluster,
      topic: this.#topic,
      field: 'key',
      like: like?.name,
    })
    this.#neighbors = neighbors
  }

  #serialize(serde: { encode(key: never): RawInput }, key: unknown): RawInput {
    const encoded = serde.encode(key as never)
    if (encoded !== null && typeof encoded !== 'string' && !isBytes(encoded))
      throw new TypeError(`expected a string or bytes, got ${typeof encoded}`)
    if (typeof key !== 'object' || encoded === null || this.#neighbors!.met.length > 0) return encoded
    // Another format may store properties by their position, so their order must stay.
    const first = typeof encoded === 'string' ? encoded[0] : String.fromCodePoint(encoded[0] ?? 0)
    const hasNames = this.#writer !== undefined || first === (Array.isArray(key) ? '[' : '{')
    return hasNames ? serde.encode(withSortedProperties(key) as never) : encoded
  }

  #stamp(context: EncodingContext, encoded: Buffer, wait?: SchemaWait): MaybeAsync<Buffer> {
    const writer = this.#writer!
    const outcome = writer.stamp(encoded)
    if (outcome === true) return encoded
    if (isBytes(outcome)) return asBuffer(outcome)
    if (outcome !== false) throw this.#createError(outcome)
    wait ??= context.createSchemaWait()
    return writer.lookUp(wait).then(() => this.#stamp(context, encoded, wait))
  }

  #createError(cause: unknown): SerdeError {
    return new SerdeError('encode', this.#what, cause)
  }
}

function withSortedProperties(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(withSortedProperties)
  if (![Object.prototype, null].includes(Object.getPrototypeOf(value) as object | null)) return value
  const entries = Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1))
  return Object.fromEntries(entries.map(([name, part]) => [name, withSortedProperties(part)]))
}
