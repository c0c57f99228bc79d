/** Finds the file that a schema imports: by its path, its `$id` or its Avro name, and never by its base name alone. */
import { readdirSync, statSync } from 'node:fs'
import { basename, dirname, join, posix, resolve } from 'node:path'
import { unescape } from 'node:querystring'
import { getOrInsert, isDesktopFile } from '@millrace/base'
import type { SchemaType } from '@millrace/registry'
import { InvalidSchemaError } from '@millrace/schema-formats'
import { collectAvroNames } from '@millrace/schema-formats/avro'
import { declaredNameOf } from '@millrace/schemas/tools'
import { CliError, usageError } from '../program/cli-error.ts'

interface FinderOptions {
  readonly type: SchemaType
  /** The directory of the file on the command line. */
  readonly rootDir: string
  readonly importDirs: readonly string[]
  readonly readText: (path: string) => string
  readonly warn: (message: string) => void
}

export class ImportFinder {
  readonly #options: FinderOptions
  readonly #declaredNames = new Map<string, string | null>()
  readonly #avroNames = new Map<string, readonly string[]>()
  readonly #filesByDir = new Map<string, string[]>()

  constructor(options: FinderOptions) {
    this.#options = options
  }

  /** @throws CliError or InvalidSchemaError if no file, or more than one, is meant */
  find(name: string, importer: string): string {
    const { type, rootDir, importDirs } = this.#options
    if (type === 'JSON') return this.#findJson(name, importer)
    if (type === 'PROTOBUF') return this.#findProto(name, importer)
    const dirs = [dirname(importer), ...importDirs, rootDir]
    return (
      this.#findDeclaring(name, dirs) ??
      dirs.map((dir) => join(dir, name)).find((path) => isOtherFile(path, importer)) ??
      this.#findDeclaring(name, dirs, (path) => this.#avroNamesIn(path).includes(name)) ??
      throwNotFound(name, importer, dirs)
    )
  }

  #findJson(address: string, importer: string): string {
    const { rootDir, importDirs, warn } = this.#options
    const dirs = [dirname(importer), ...importDirs]
    const base = this.#declaredNameOf(importer) ?? undefined
    const uri = URL.canParse(address, base) ? new URL(address, base).href : null
    const isRelative = !URL.canParse(address) && !address.startsWith('/')
    const path = uri !== null && !isRelative ? (relativePathOf(uri, base) ?? address) : address
    const paths = dirs.flatMap((dir) => [join(dir, unescape(path)), join(dir, path)]).filter(isFile)
    if (paths.length > 0 && !isOtherFile(paths[0]!, importer))
      throw new InvalidSchemaError(
        `its $ref to ${address} names the file itself, which a registry can't resolve: keep only the part from "#" on`,
      )
    const idDirs = [...dirs, rootDir]
    const found =
      (uri === null
        ? undefined
        : (paths.find((each) => this.#declaredNameOf(each) === uri) ?? this.#findDeclaring(uri, idDirs))) ??
      paths[0] ??
      this.#findDeclaring(address, isRelative ? dirs : idDirs)
    if (found !== undefined) return found
    const fromRoot = join(rootDir, address)
    if (isRelative && /^[^.].*\//.test(address) && isOtherFile(fromRoot, importer)) {
      warn(
        `${importer} uses ${address}, which is not beside it, so ${fromRoot} is used. Add --import-path ${rootDir}.`,
      )
      return fromRoot
    }
    // An absolute URI says nothing about directories. It may mean a file that has no `$id` to prove or disprove it.
    const namesake = idDirs
      .map((dir) => join(dir, basename(address)))
      .find((each) => !isRelative && isOtherFile(each, importer) && this.#declaredNameOf(each) === null)
    if (namesake === undefined) return throwNotFound(address, importer, dirs)
    warn(
      `${importer} uses ${address}, and no file has that $id, so ${namesake} is used. Give that file the $id.`,
    )
    return namesake
  }

  /** Searches as protoc does. Without --import-path, the project's root is unknown, so parent directories are searched too. */
  #findProto(name: string, importer: string): string {
    const { rootDir, importDirs, readText, warn } = this.#options
    const dirs = [...importDirs, rootDir, dirname(importer)]
    const filesIn = (searched: readonly string[], file: string): string[] =>
      searched.map((dir) => join(dir, file)).filter((path) => isOtherFile(path, importer))
    const [given] = filesIn(importDirs, name)
    if (given !== undefined) return given
    const roots = name.includes('/') ? ancestorDirs(resolve(dirname(importer))) : []
    const [first, ...others] = filesIn([...dirs, ...roots], name)
    if (first !== undefined) {
      const other = others.find((path) => readText(path) !== readText(first))
      if (other !== undefined)
        warn(`${importer} imports ${name}: ${first} is used, and not ${other}. Choose with --import-path.`)
      return first
    }
    // Files that were copied into one directory still show by their package where they belong.
    const namesake = filesIn(dirs, basename(name)).find(
      (path) =>
        /\bpackage\s+([\w.]+)\s*;/.exec(readText(path))?.[1]?.replaceAll('.', '/') === posix.dirname(name),
    )
    if (namesake === undefined) return throwNotFound(name, importer, dirs)
    warn(`${importer} imports ${name}, which does not exist, so ${namesake} of the same package is used.`)
    return namesake
  }

  /** The file with this Avro name or `$id`, in the first directory that has one. */
  #findDeclaring(
    name: string,
    dirs: readonly string[],
    declares = (path: string): boolean => this.#declaredNameOf(path) === name,
  ): string | undefined {
    for (const dir of dirs) {
      const files = getOrInsert(this.#filesByDir, dir, () => jsonFilesIn(dir))
      const paths = files.filter(declares)
      if (paths.length > 1)
        throw new InvalidSchemaError(
          `${name} is defined in ${paths.join(' and ')}: keep one in that directory`,
        )
      if (paths.length === 1) return paths[0]
    }
    return undefined
  }

  /** Includes nested types, and those of a file that is a list of types. */
  #avroNamesIn(path: string): readonly string[] {
    return getOrInsert(
      this.#avroNames,
      path,
      () => unlessBroken(() => collectAvroNames(this.#options.readText(path)).defined) ?? [],
    )
  }

  #declaredNameOf(path: string): string | null {
    const { type, readText } = this.#options
    return getOrInsert(this.#declaredNames, path, () =>
      unlessBroken(() => declaredNameOf(type, readText(path))),
    )
  }
}

/** A broken file that nothing imports must not stop the command. */
function unlessBroken<T>(read: () => T): T | null {
  try {
    return read()
  } catch (error) {
    if (error instanceof CliError || error instanceof InvalidSchemaError) return null
    throw error
  }
}

function throwNotFound(name: string, importer: string, dirs: readonly string[]): never {
  throw new CliError(
    'INVALID_SCHEMA',
    `${importer} uses ${name}, which no valid file in ${[...new Set(dirs)].map((dir) => `${dir}/`).join(' or ')} defines`,
    'Check the spelling, or name its directory with --import-path.',
  )
}

/** The path that leads from the directory of `base` to `uri`; undefined if they are on different hosts. */
function relativePathOf(uri: string, base: string | undefined): string | undefined {
  if (base === undefined || !URL.canParse('.', base)) return undefined
  const [from, to] = [new URL('.', base), new URL(uri)]
  return from.protocol === to.protocol && from.host === to.host
    ? posix.relative(from.pathname, to.pathname)
    : undefined
}

function jsonFilesIn(dir: string): string[] {
  if (statSync(dir, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw usageError(`${dir} is not a directory`)
  return readdirSync(dir)
    .flatMap((name) => (/\.(?:avsc|jsonc?)$/i.test(name) && !isDesktopFile(name) ? join(dir, name) : []))
    .filter(isFile)
}

function ancestorDirs(dir: string): string[] {
  const parent = dirname(dir)
  return parent === dir ? [] : [parent, ...ancestorDirs(parent)]
}

function isOtherFile(path: string, importer: string): boolean {
  return isFile(path) && resolve(path) !== resolve(importer)
}

export function isFile(path: string): boolean {
  try {
    return statSync(path).isFile()
  } catch {
    // The file is missing, or the path (which may come from an import name) is invalid.
    return false
  }
}
