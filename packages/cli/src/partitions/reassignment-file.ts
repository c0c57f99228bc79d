/** Kafka's file of reassignments: `{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2]}]}`. */
import { readFileSync } from 'node:fs'
import { isObject, nearestName } from '@millrace/base'
import { decodeText, SAVE_AS_UTF8, TextEncodingError } from '@millrace/credentials'
import type { Reassignment } from '@millrace/operations/reassignment'
import { CliError } from '../program/cli-error.ts'
import { compactJson, jsonArrayElements, jsonObjectEntries } from '../records/json-text.ts'

const FORMAT_HINT =
  'Use Kafka\'s format: {"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2,3]}]}.'

/** @throws CliError if the file cannot be read, or is not a valid reassignment plan */
export function readReassignments(path: string, warn: (text: string) => void): Reassignment[] {
  try {
    return parseReassignments(decodeText(readFileSync(path)), path, warn)
  } catch (error) {
    if (error instanceof CliError) throw error
    if (error instanceof TextEncodingError)
      throw new CliError(
        'INVALID_FILE',
        `${path}, line ${error.line}: the file ${error.message}`,
        SAVE_AS_UTF8,
      )
    const { code, message } = error as NodeJS.ErrnoException
    const reason =
      code === 'ENOENT' ? 'there is no such file' : code === 'EISDIR' ? 'it is a directory' : message
    throw new CliError('FILE', `cannot read ${path}: ${reason}`, FORMAT_HINT)
  }
}

export function parseReassignments(text: string, path: string, warn: (text: string) => void): Reassignment[] {
  const createError = (what: string): CliError =>
    new CliError('INVALID_FILE', `${path}: ${what}`, FORMAT_HINT)
  const plan = parseJson(text, createError)
  if (!isObject(plan) || plan.version !== 1) throw createError('its version is not the number 1')
  if (!Array.isArray(plan.partitions) || plan.partitions.length === 0)
    throw createError('it names no partitions')
  const reported = new Set<string>()
  const warnOfIgnoredKeys = (json: string, location: string, names: readonly string[]): void => {
    const keys = Array.from(jsonObjectEntries(json), ([key]) => key)
    for (const [at, key] of keys.entries()) {
      if (reported.has(key) || (names.includes(key) && keys.indexOf(key) === at)) continue
      reported.add(key)
      const nearest = nearestName(key, names)
      const problem = names.includes(key)
        ? 'twice, and only the last one counts'
        : `that is ignored${nearest === null ? '' : `; did you mean ${nearest}?`}`
      warn(`${path}: ${location} has a key ${JSON.stringify(key)} ${problem}`)
    }
  }
  const json = compactJson(text)
  warnOfIgnoredKeys(json, 'the plan', ['version', 'partitions'])
  const entryTexts = [...jsonArrayElements(new Map(jsonObjectEntries(json)).get('partitions')!)]
  const seen = new Set<string>()
  return plan.partitions.map((entry: unknown, at) => {
    const location = `entry ${at + 1} of partitions`
    if (!isObject(entry)) throw createError(`${location} is not an object`)
    warnOfIgnoredKeys(entryTexts[at]!, location, ['topic', 'partition', 'replicas', 'log_dirs'])
    const { topic, partition, replicas, log_dirs: directories } = entry
    if (typeof topic !== 'string' || topic === '') throw createError(`${location} has no topic`)
    const text = [partition, ...(Array.isArray(replicas) ? replicas : [])].find((id) => isNumericString(id))
    if (text !== undefined)
      throw createError(`${location} has the number ${text} as text: write it without quotation marks`)
    if (!isNonNegativeInteger(partition)) throw createError(`${location} has no partition`)
    if (!Array.isArray(replicas) || replicas.length === 0 || !replicas.every(isNonNegativeInteger)) {
      throw createError(`${location} has no list of replicas`)
    }
    if (new Set(replicas).size < replicas.length) throw createError(`${location} names a broker twice`)
    // A broker has only one data directory, so `log_dirs` may only contain "any".
    if (Array.isArray(directories) && directories.some((directory) => directory !== 'any')) {
      throw createError(`${location} wants a log directory other than "any"`)
    }
    const name = `${topic}-${partition}`
    if (seen.has(name)) throw createError(`${name} is there twice`)
    seen.add(name)
    return { topic, partition, replicas }
  })
}

function parseJson(text: string, createError: (what: string) => CliError): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    throw createError(`not JSON: ${error.message}`)
  }
}

function isNumericString(value: unknown): boolean {
  return typeof value === 'string' && /^\s*\d+\s*$/.test(value)
}

function isNonNegativeInteger(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= 0
}
