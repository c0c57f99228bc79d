/** Decodes records for printing. The schema registry is not contacted until a record appears to have a schema id. */
import { ConfigError, mayNameSchema } from '@millrace/client'
import type { DecodedPart, RecordSchemas } from '@millrace/schemas/tools'
import { RegistryConnection, convertRegistryError } from '../connection/registry-connection.ts'
import type { RecordSchemaOptions } from '../options/registry-options.ts'
import type { Output } from '../terminal/output.ts'
import type { RawMessage } from './raw-message.ts'

type RecordContent = Pick<RawMessage, 'key' | 'value'> & { readonly headers: Readonly<RawMessage['headers']> }

/** `key` or `value` is null if that part of the record has no schema. */
export interface DecodedRecord {
  readonly key: DecodedPart | null
  readonly value: DecodedPart | null
}

export const NOT_DECODED: DecodedRecord = { key: null, value: null }

/** If a schema lookup takes longer than this, records are printed as bytes. Does not apply with `--decode`. */
const LOOKUP_MS_MAX = 5000
const WARNINGS_MAX = 5

export class RecordDecoding implements Disposable {
  readonly #connection: RegistryConnection | null
  readonly #options: RecordSchemaOptions
  readonly #output: Output
  readonly #warnedProblems = new Set<string>()
  #schemas: Promise<RecordSchemas | null> | null = null

  constructor(options: RecordSchemaOptions, output: Output) {
    const timeout = options.decode === true ? options.timeout : Math.min(options.timeout, LOOKUP_MS_MAX)
    this.#connection = options.raw === true ? null : new RegistryConnection({ ...options, timeout })
    this.#options = options
    this.#output = output
  }

  /** Returns null if `--raw` is given or the registry URL is invalid. */
  async loadSchemas(): Promise<RecordSchemas | null> {
    if (this.#connection === null) return null
    return await (this.#schemas ??= this.#createSchemas(this.#connection))
  }

  /**
   * Fetches the records' schemas. Ctrl-C does not abort the fetch, because the group could then commit the offsets of records
   * that were never printed.
   */
  async prepareDecoder(
    topic: string,
    records: readonly RecordContent[],
    { hasKeys } = { hasKeys: true },
  ): Promise<(record: RecordContent) => DecodedRecord> {
    const isNeeded =
      this.#connection !== null &&
      records.some((record) => mayNameSchema(record, 'value') || (hasKeys && mayNameSchema(record, 'key')))
    const schemas = isNeeded ? await this.loadSchemas() : null
    if (schemas === null) return () => NOT_DECODED
    const shown = hasKeys ? records : records.map(({ value, headers }) => ({ key: null, value, headers }))
    const decode = await schemas.prepare(topic, shown)
    await this.throwIfRegistryFailed()
    return (record) => ({ key: hasKeys ? decode(record, 'key') : null, value: decode(record, 'value') })
  }

  async decode(topic: string, record: RecordContent): Promise<DecodedRecord> {
    return (await this.prepareDecoder(topic, [record]))(record)
  }

  /**
   * @throws CliError if `--decode` was given and the schema registry was unavailable. This keeps the caller from committing the
   *   offsets of records that were not decoded.
   */
  async throwIfRegistryFailed(): Promise<void> {
    const schemas = this.#options.decode === true ? await this.#schemas : null
    try {
      schemas?.requireNoOutage()
    } catch (error) {
      throw await convertRegistryError(error, this.#options)
    }
  }

  [Symbol.dispose](): void {
    this.#connection?.[Symbol.dispose]()
  }

  async #createSchemas(connection: RegistryConnection): Promise<RecordSchemas | null> {
    const { RecordSchemas } = await import('@millrace/schemas/tools')
    try {
      return new RecordSchemas(await connection.api(), { onProblem: (problem) => this.#warnOnce(problem) })
    } catch (error) {
      if (this.#options.decode === true) throw await convertRegistryError(error, this.#options)
      // Only warn about an invalid URL: a config file shared with an application may contain a test URL such as mock://.
      if (!(error instanceof ConfigError)) throw error
      this.#warnOnce(error.message)
      return null
    }
  }

  #warnOnce(problem: string): void {
    if (this.#warnedProblems.size >= WARNINGS_MAX || this.#warnedProblems.has(problem)) return
    this.#warnedProblems.add(problem)
    this.#output.warn(`some records are left as bytes: ${problem}`)
  }
}
