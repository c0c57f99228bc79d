/** JSON Schema for the command line and the dashboard. The schemas are untrusted, so validation has a timeout. */
import { isUtf8 } from 'node:buffer'
import { type Context, createContext, Script } from 'node:vm'
import { messageOf, readJson, unsafeIntegerOf } from '@millrace/base'
import { isJsonObject, type JsonValue, parseJson, printJson } from '@millrace/schema-formats'
import { clipText, buildSchemaGraph } from '@millrace/schema-formats/json'
import type { FormatTools } from '../payload-codec.ts'
import { jsonTypescript } from './json-typescript.ts'
import { JsonValidator } from './json-validator.ts'
import { jsonShapes } from './json-value-shape.ts'

const VALIDATE_MS_MAX = 1000
/** Limit on the sum of all lines' indentation levels. A schema that exceeds it is printed on one line. */
const INDENTS_MAX = 4_000_000

export const jsonTools: FormatTools = {
  // Show a record unchanged, even if it violates its schema.
  jsonDecoder: () => (bytes, start) => {
    if (!isUtf8(bytes.subarray(start))) throw new TypeError('invalid JSON: the payload is not UTF-8')
    parse(bytes.toString('utf8', start))
    return minifyJson(bytes.subarray(start)).toString()
  },

  jsonEncoder(writer) {
    const root = buildSchemaGraph(writer)
    const validator = new JsonValidator(root)
    return (json) => {
      const value = parseForEncoding(json)
      const issue = runWithTimeout(() => validator.findIssue(root, value))
      if (issue !== null)
        throw new TypeError(`${clipText(issue.path.join('.')) || 'the value'}: ${issue.message}`)
      return minifyJson(Buffer.from(json))
    }
  },

  prettyPrint(text) {
    const schema = parseJson(text)
    return printJson(schema, { indent: totalIndentation(schema, 0) > INDENTS_MAX ? 0 : 2 })
  },

  shapes: jsonShapes,
  typescript: jsonTypescript,
}

let runner: { readonly script: Script; readonly context: Context } | undefined

/** Uses `node:vm`, because only its timeout can interrupt a regular expression that is running on this thread. */
function runWithTimeout<T>(work: () => T, mayRetry = true): T {
  const { script, context } = (runner ??= { script: new Script('work()'), context: createContext() })
  const started = process.cpuUsage()
  context['work'] = work
  try {
    return script.runInContext(context, { timeout: VALIDATE_MS_MAX, displayErrors: false }) as T
  } catch (error) {
    if ((error as { code?: string }).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error
    // A timeout with little CPU use means that the process was paused, not that the schema is slow, so retry once.
    const wasPaused = process.cpuUsage(started).user / 1000 < VALIDATE_MS_MAX / 10
    if (wasPaused && mayRetry) return runWithTimeout(work, false)
    throw new RangeError(
      `the schema's patterns or unions are too slow to check this value within ${VALIDATE_MS_MAX} ms`,
    )
  } finally {
    context['work'] = undefined
  }
}

function parse(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch (error) {
    // Sanitize the error message, because `JSON.parse` quotes the input, including control characters.
    throw new TypeError(`invalid JSON: ${clipText(messageOf(error))}`)
  }
}

/** The text is stored as it is, so this checks that the validated value is what all consumers will read from it. */
function parseForEncoding(json: string): unknown {
  if (!json.isWellFormed())
    throw new TypeError("the text has half of a surrogate pair, which UTF-8 can't encode")
  const value = parse(json)
  try {
    return readJson(json, {
      number: (text) => unsafeIntegerOf(text) ?? Number(text),
      onDuplicateKey: (path) => {
        throw new TypeError(`${clipText(path.join('.'))}: the key occurs twice`)
      },
    })
  } catch (error) {
    // The text is valid JSON, so it is only past the exact reader's limits of nesting or digits.
    if (error instanceof SyntaxError) return value
    throw error
  }
}

/** Removes the white space of valid JSON. Numbers keep all their digits, and keys their order. */
function minifyJson(json: Buffer): Buffer {
  const [space, quote, backslash] = [0x20, 0x22, 0x5c]
  const result = Buffer.alloc(json.length)
  let length = 0
  let inString = false
  for (let at = 0; at < json.length; at += 1) {
    const byte = json[at]!
    if (inString || byte > space) result[length++] = byte
    if (byte === backslash) result[length++] = json[++at]!
    else if (byte === quote) inString = !inString
  }
  return result.subarray(0, length)
}

function totalIndentation(value: JsonValue, depth: number): number {
  if (!Array.isArray(value) && !isJsonObject(value)) return depth
  return Object.values(value).reduce(
    (sum: number, item) => sum + totalIndentation(item, depth + 1),
    2 * depth,
  )
}
