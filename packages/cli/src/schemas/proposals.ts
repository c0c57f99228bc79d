/** Loads the input of `schema check` and `schema register` from schema files and from modules that export topics. */
import { basename } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { messageOf } from '@millrace/base'
import { type LocalSchema, localSchemasOf, flattenImports } from '@millrace/schemas/tools'
import { usageError } from '../program/cli-error.ts'
import { exitAfterCommand } from '../program/early-exit.ts'
import type { Output } from '../terminal/output.ts'
import { isFile } from './import-finder.ts'
import { type FileOptions, readSchemaFile } from './schema-files.ts'

export interface ProposalOptions extends FileOptions {
  readonly subject?: string
  readonly topic?: string
  readonly normalize?: true
  readonly allowMisreads?: true
  readonly force?: true
}

export interface ProposedSchema {
  readonly subject: string
  readonly schema: LocalSchema
  readonly normalize: boolean
  readonly allowMisreads?: boolean | undefined
  /** Whether the subject must not get a second version, because it is a key's. */
  readonly isFixed: boolean
  readonly file: string
}

type FoundSchema = Omit<ProposedSchema, 'file' | 'isFixed'> & { readonly field?: 'key' | 'value' }

const MODULE_EXTENSION = /\.[cm]?[jt]sx?$/i
/** Limits how deep a module's exports are searched, because getters can make an object infinitely deep. */
const EXPORT_DEPTH_MAX = 12

/** Every file yields at least one schema. @throws CliError */
export async function readProposedSchemas(
  paths: readonly string[],
  options: ProposalOptions,
  output: Output,
): Promise<ProposedSchema[]> {
  const named = options.topic === undefined ? options.subject : `${options.topic}-value`
  if (named !== undefined && (paths.length > 1 || MODULE_EXTENSION.test(paths[0]!)))
    throw usageError(
      '--subject and --topic are for one schema file',
      'Imports are found automatically, and modules name their topics.',
    )
  const proposals = new Map<string, ProposedSchema>()
  for (const file of paths) {
    if (!isFile(file))
      throw usageError(`there is no file ${file}`, 'Name files, and their subject with --subject or --topic.')
    const found: FoundSchema[] = MODULE_EXTENSION.test(file)
      ? await findExportedSchemas(file)
      : [
          {
            subject: named ?? subjectFromFileName(file),
            schema: await readSchemaFile(file, options, output),
            normalize: false,
          },
        ]
    for (const { subject, schema, normalize, allowMisreads = false, field } of found) {
      const id = `${subject}\n${JSON.stringify(flattenImports(schema))}`
      // Keys and values may share a subject.
      const isOfKey = field === 'key' || subject.endsWith('-key') || proposals.get(id)?.isFixed === true
      proposals.set(id, {
        subject,
        schema,
        file,
        normalize: options.normalize ?? normalize,
        allowMisreads: options.allowMisreads ?? allowMisreads,
        isFixed: isOfKey && options.force !== true,
      })
    }
  }
  return [...proposals.values()]
}

function subjectFromFileName(file: string): string {
  const subject = /^(.+-(?:key|value))(?:\.\w+)+$/.exec(basename(file))?.[1]
  if (subject !== undefined) return subject
  throw usageError(
    `${file} needs a subject`,
    'Add --topic or --subject, or name the file like orders-value.avsc.',
  )
}

async function findExportedSchemas(file: string): Promise<FoundSchema[]> {
  // Breadth-first search of the exports: iterating a Map also visits the entries added during the loop.
  const depths = new Map<unknown, number>([[await importUserModule(file), 0]])
  for (const [value, depth] of depths)
    for (const member of depth < EXPORT_DEPTH_MAX ? searchableMembers(value as object) : [])
      if (Object(member) === member && !depths.has(member)) depths.set(member, depth + 1)
  const found = [...depths.keys()].flatMap((value) => localSchemasOf(value))
  if (found.length > 0) return found
  throw usageError(
    `${file} exports no topic with a schema`,
    "Export one, such as `export const orders = topic('orders', { value: registry.json(Order) })`.",
  )
}

function searchableMembers(value: object): unknown[] {
  if (localSchemasOf(value).length > 0) return []
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) return [...value.values()]
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype === null || prototype === Object.prototype) return Object.values(value)
  if (ArrayBuffer.isView(value)) return []
  // A class instance, such as a client, may reference a huge object graph. So check only its own fields, without running getters
  // or recursing.
  return Object.values(Object.getOwnPropertyDescriptors(value))
    .map((field): unknown => field.enumerable === true && field.value)
    .filter((member) => localSchemasOf(member).length > 0)
}

async function importUserModule(file: string): Promise<unknown> {
  // Force an exit later, because the user's module may leave connections or timers open.
  exitAfterCommand()
  // Compiled TypeScript projects import ./order.ts as ./order.js or ./order, so add a hook that lets Node resolve those paths.
  // Bun resolves them itself, and lacks `registerHooks`.
  const { registerHooks } = process.getBuiltinModule('node:module') as Partial<typeof import('node:module')>
  const hooks = registerHooks?.({
    resolve(specifier, context, next) {
      const { parentURL = '' } = context
      if (!specifier.startsWith('.') || !/^file:.*\.[cm]?ts$/.test(parentURL)) return next(specifier, context)
      const forms = [
        specifier,
        specifier.replace(/js$/, 'ts'),
        `${specifier}.ts`,
        `${specifier}.js`,
        `${specifier}/index.ts`,
      ]
      return next(forms.find((form) => isFile(fileURLToPath(new URL(form, parentURL)))) ?? specifier, context)
    },
  })
  try {
    return await import(pathToFileURL(file).href)
  } catch (error) {
    const hint = /tsx?$/.test(file)
      ? 'If it needs a compiler, name the compiled file, or set NODE_OPTIONS="--import tsx".'
      : null
    throw usageError(`${file} can't be loaded: ${messageOf(error)}`, hint)
  } finally {
    hooks?.deregister()
  }
}
