/**
 * Holds the decoders for one batch's keys or values. Messages are decoded lazily, and by then the serde's cache may have evicted
 * their decoders. If the lookup of a schema id fails, the failure is remembered only for this batch, because the id may be
 * registered a moment later.
 */
import { messageOf } from '@millrace/base'
import type { SchemaReader, SchemaWait, Serde } from '@millrace/client'
import type { SchemaSource, SchemaType } from '@millrace/registry'
import { parseFrame, readHeaderId, PREFIX_BYTES, readPrefixId } from './framing.ts'
import type { SchemaId } from './framing.ts'
import type { PayloadDecoder } from './payload-codec.ts'
import type { RegistryApi } from './registry-api.ts'
import { RegistryError } from './registry-error.ts'
import type { RegistrySession } from './registry-session.ts'
import type { SerdeFormat } from './serde-format.ts'

type Decoder = PayloadDecoder<unknown>

/** A consumer of a pattern may meet a key schema and a value schema for each of thousands of topics. */
const CACHED_DECODERS_MAX = 10_000
/** Limits the total length of the cached decoders' schemas, which their memory is proportional to. */
const CACHED_TEXT_LENGTH_MAX = 16_000_000

/** A serde's decoders by schema id. It forgets the oldest when it is full. */
export class DecoderCache {
  readonly #entries = new Map<SchemaId, { readonly decoder: Decoder; readonly textLength: number }>()
  #textLength = 0

  get(id: SchemaId): Decoder | undefined {
    return this.#entries.get(id)?.decoder
  }

  /** @param id must not be in the cache */
  add(id: SchemaId, decoder: Decoder, { text, imports }: SchemaSource): Decoder {
    const textLength = imports.reduce((sum, each) => sum + each.text.length, text.length)
    this.#entries.set(id, { decoder, textLength })
    this.#textLength += textLength
    for (const [oldest, entry] of this.#entries) {
      if (this.#entries.size <= CACHED_DECODERS_MAX && this.#textLength <= CACHED_TEXT_LENGTH_MAX) break
      this.#entries.delete(oldest)
      this.#textLength -= entry.textLength
    }
    return decoder
  }
}

export class BatchDecoders<Out, In> implements SchemaReader<Out, In> {
  isReady = true
  readonly #session: RegistrySession
  readonly #format: SerdeFormat<Out, In>
  readonly #cache: DecoderCache
  /** The decoder for each schema id in the batch. Undefined if the id is not looked up yet, or is unknown to the registry. */
  readonly #decoders = new Map<SchemaId, Decoder | undefined>()
  #lastId: SchemaId | null = null

  constructor(session: RegistrySession, format: SerdeFormat<Out, In>, cache: DecoderCache) {
    this.#session = session
    this.#format = format
    this.#cache = cache
  }

  note(bytes: Uint8Array, start: number, length: number, header: Uint8Array | null): void {
    const id = header === null ? readPrefixId(bytes, start, length) : readHeaderId(header)
    if (id === this.#lastId || id === null || length < 0 || (typeof id === 'number' && id < 0)) return
    this.#lastId = id
    const decoder = this.#cache.get(id)
    this.#decoders.set(id, decoder)
    if (decoder === undefined) this.isReady = false
  }

  async lookUp(wait: SchemaWait): Promise<void> {
    for (const [id, decoder] of this.#decoders)
      this.#decoders.set(id, decoder ?? this.#cache.get(id) ?? (await this.#fetchDecoder(id, wait)))
    this.isReady = true
  }

  serdeFor(header: Uint8Array | null): Serde<Out, In> {
    return this.#format.createSerde((stored) => {
      if (stored === null) throw new TypeError('it is null: wrap the serde in nullable(...) to accept nulls')
      const id = header === null ? readPrefixId(stored) : -1
      if (id >= 0) return this.#decoderOf(id)(stored, PREFIX_BYTES)
      const frame = parseFrame(stored, header)
      if (frame !== null) return this.#decoderOf(frame.id)(frame.bytes, frame.start)
      throw new TypeError(
        header === null
          ? "it does not begin with a schema's id, so it was written without a registry"
          : "the header with its schema's id is damaged",
      )
    })
  }

  #decoderOf(id: SchemaId): Decoder {
    const decoder = this.#decoders.get(id)
    if (decoder === undefined) throw new RegistryError(`the registry has no schema ${id}`, 404, 40_403)
    return decoder
  }

  async #fetchDecoder(id: SchemaId, wait: SchemaWait): Promise<Decoder | undefined> {
    try {
      const isGeneric = this.#format.schema === null
      const attempt = (api: RegistryApi, signal: AbortSignal): Promise<WriterSchema> =>
        fetchWriterSchema(id, isGeneric, api, signal)
      const key = isGeneric ? `generic ${id}` : id
      const writer = await this.#session.lookUp({ key, what: `look up schema ${id}`, attempt }, wait)
      return this.#cache.get(id) ?? this.#cache.add(id, this.#compileDecoder(id, writer), writer.source)
    } catch (error) {
      if (!(error instanceof RegistryError) || error.retriable) throw error
      return error.errorCode === 40_403 ? undefined : failingDecoder(id, error.message)
    }
  }

  #compileDecoder(id: SchemaId, { type, source }: WriterSchema): Decoder {
    const own = this.#format.schema?.type ?? type
    if (type !== own) return failingDecoder(id, `it is ${type}, and the serde reads ${own}`)
    try {
      return this.#format.decoderFor(source, type)
    } catch (error) {
      return failingDecoder(id, messageOf(error))
    }
  }
}

interface WriterSchema {
  readonly type: SchemaType
  readonly source: SchemaSource
}

async function fetchWriterSchema(
  id: SchemaId,
  isGeneric: boolean,
  api: RegistryApi,
  signal: AbortSignal,
): Promise<WriterSchema> {
  const stored = await api.schema(id, { signal })
  // Skip a JSON Schema's references. A serde with its own schema doesn't use them, and fetching them would need more permissions.
  const needed = stored.schemaType === 'JSON' && !isGeneric ? { ...stored, references: [] } : stored
  return { type: stored.schemaType, source: await api.fetchSource(needed, { signal }) }
}

function failingDecoder(id: SchemaId, reason: string): Decoder {
  return () => {
    throw new TypeError(`its schema ${id} can't be read: ${reason}`)
  }
}
