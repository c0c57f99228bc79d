/** Reads schema files and resolves their imports, from the local file system only. */
import { statSync } from 'node:fs'
import { dirname, extname, resolve } from 'node:path'
import { createConfigFiles } from '@millrace/credentials/node'
import { SCHEMA_LIMITS, type SchemaType } from '@millrace/registry'
import { loadFormat, InvalidSchemaError, isJsonObject, parseJson, printJson } from '@millrace/schema-formats'
import type { SchemaFormat } from '@millrace/schema-formats'
import { type LocalSchema, flattenImports } from '@millrace/schemas/tools'
import { CliError, usageError } from '../program/cli-error.ts'
import type { Output } from '../terminal/output.ts'
import { formatBytes } from '../terminal/units.ts'
import { ImportFinder, isFile } from './import-finder.ts'

export interface FileOptions {
  readonly type?: SchemaType
  readonly importPath?: readonly string[]
}

/** Twice the schema size limit plus a byte order mark, because the file may be UTF-16. */
const FILE_BYTES_MAX = 2 * SCHEMA_LIMITS.textBytesMax + 2
const AVRO_TYPES: ReadonlySet<unknown> = new Set([
  'record',
  'enum',
  'fixed',
  'map',
  'int',
  'long',
  'float',
  'double',
  'bytes',
])

const files = createConfigFiles(
  (code, message, hint) => new CliError(code === 'CONFIG_INVALID' ? 'INVALID_FILE' : 'FILE', message, hint),
)

/** Reads and validates a schema and all its imports. @throws CliError */
export async function readSchemaFile(
  path: string,
  options: FileOptions,
  output: Output,
): Promise<LocalSchema> {
  const text = readText(path)
  const type = options.type ?? withPathInErrors(path, () => detectSchemaType(path, text))
  const warn = (message: string): void => output.warn(message)
  const finder = new ImportFinder({
    type,
    rootDir: dirname(path),
    importDirs: options.importPath ?? [],
    readText,
    warn,
  })
  return new SchemaFileReader(type, await loadFormat(type), finder).read(path, text)
}

class SchemaFileReader {
  readonly #type: SchemaType
  readonly #format: SchemaFormat
  readonly #finder: ImportFinder
  /** The schemas by absolute path; null while their imports are being read. */
  readonly #schemas = new Map<string, LocalSchema | null>()

  constructor(type: SchemaType, format: SchemaFormat, finder: ImportFinder) {
    this.#type = type
    this.#format = format
    this.#finder = finder
  }

  read(path: string, given?: string): LocalSchema {
    return withPathInErrors(path, () => {
      const known = this.#schemas.get(resolve(path))
      if (known === null)
        throw new InvalidSchemaError('its imports are circular, which a registry cannot store')
      if (known !== undefined) return known
      if (this.#schemas.size > SCHEMA_LIMITS.importsMax)
        throw new InvalidSchemaError(`a schema may import ${SCHEMA_LIMITS.importsMax} files at most`)
      this.#schemas.set(resolve(path), null)
      const written = given ?? readText(path)
      const imports = this.#format
        .importsOf(written)
        .map((name) => ({ name, schema: this.read(this.#finder.find(name, path)) }))
        // One Avro file may define several of the names.
        .filter(
          ({ schema }, index, all) =>
            this.#type !== 'AVRO' || all.findIndex((each) => each.schema === schema) === index,
        )
      this.#format.canonical(flattenImports({ text: written, imports }), false)
      // Reprint JSON to strip its comments, which other registries reject.
      const text = this.#type === 'PROTOBUF' ? written : printJson(parseJson(written))
      const schema = { type: this.#type, text, imports }
      this.#schemas.set(resolve(path), schema)
      return schema
    })
  }
}

function readText(path: string): string {
  if (isFile(path) && statSync(path).size > FILE_BYTES_MAX)
    throw new CliError(
      'INVALID_SCHEMA',
      `${path} is too large: a schema has ${formatBytes(SCHEMA_LIMITS.textBytesMax)} at most`,
    )
  const text = files.text(files.read(path, path), path)
  if (text.trim() === '') throw new CliError('INVALID_SCHEMA', `${path} is empty`)
  return text
}

function detectSchemaType(path: string, text: string): SchemaType {
  const ending = extname(path).toLowerCase()
  if (ending === '.proto') return 'PROTOBUF'
  if (ending === '.avsc') return 'AVRO'
  if (ending === '.json' || ending === '.jsonc') {
    const root = parseJson(text)
    if (!isJsonObject(root)) return typeof root === 'boolean' ? 'JSON' : 'AVRO'
    if (AVRO_TYPES.has(root['type']) || Array.isArray(root['fields'])) return 'AVRO'
    // Require a JSON Schema keyword. Any object is a valid JSON Schema, so an unrelated JSON file would otherwise pass.
    const keywords = [
      '$schema',
      '$id',
      '$ref',
      '$defs',
      'definitions',
      'type',
      'properties',
      'enum',
      'oneOf',
      'anyOf',
      'allOf',
    ]
    if (keywords.some((keyword) => keyword in root)) return 'JSON'
  }
  throw usageError(`can't tell which kind of schema ${path} is`, 'Add --type avro, protobuf or json.')
}

function withPathInErrors<Result>(path: string, read: () => Result): Result {
  try {
    return read()
  } catch (error) {
    throw error instanceof InvalidSchemaError
      ? new CliError('INVALID_SCHEMA', `${path}: ${error.message}`)
      : error
  }
}
