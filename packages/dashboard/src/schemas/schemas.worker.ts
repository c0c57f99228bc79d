/** The entry of a `SchemaThread`. It has no credentials and no connection: its parent sends the requests to the registry. */
import { parentPort } from 'node:worker_threads'
import { messageOf } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import { createSliceDecoder } from '@millrace/operations/search'
import type { DecodedField } from '@millrace/operations/search-types'
import { RecordSchemas, RegistryApi } from '@millrace/schemas/tools'
import { ThreadRpc } from './thread-rpc.ts'
import { fetchSchemaDetails } from './schema-details.ts'
import { REGISTRY_LIMITS } from './thread-messages.ts'
import type { EncodingJob, SchemaJobRequest, RelayedRequest, SchemaJobs } from './thread-messages.ts'

/**
 * The maximum length of decoded JSON. It limits the time that the parent thread spends on filtering the JSON and
 * sending it to the browser.
 */
const JSON_CHARACTERS_MAX = 4_000_000
/** Error messages are truncated to this length, because they may quote a very long name from the schema. */
const PROBLEM_CHARACTERS = 1000
const CLIENTS_MAX = 16

const rpc = new ThreadRpc<RelayedRequest, SchemaJobRequest>(parentPort!, (job) =>
  getJobHandlers(job)[job.name](job.input as never),
)
/** Least recently used first. Each client has its own schema cache, because users have different permissions. */
const handlersByClient = new Map<number, SchemaJobs>()

function getJobHandlers(job: SchemaJobRequest): SchemaJobs {
  const jobs = handlersByClient.get(job.clientId) ?? createJobHandlers(job)
  handlersByClient.delete(job.clientId)
  handlersByClient.set(job.clientId, jobs)
  if (handlersByClient.size > CLIENTS_MAX) handlersByClient.delete(handlersByClient.keys().next().value!)
  return jobs
}

function createJobHandlers({ clientId, addressCount }: SchemaJobRequest): SchemaJobs {
  const api = new RegistryApi(
    { name: 'the schema registry', addressCount, send: (request) => rpc.call({ clientId, request }) },
    nodeClientEnv(),
    // Only the total timeout is set here. The parent thread enforces the timeout of each request.
    { timeoutMs: REGISTRY_LIMITS.timeoutMs },
  )
  // A person can correct a doubtful value at once, so reject it instead of storing it with a warning.
  const schemas = new RecordSchemas(api, {
    onWarning: (warning) => {
      throw new Error(warning)
    },
  })
  return {
    async decode({ topic, records, filter }) {
      const decoded = await createSliceDecoder(schemas).decode(topic, records, filter)
      return decoded.map(({ key, value, ...rest }) => ({
        ...rest,
        ...(key && { key: limitFieldSize(key) }),
        ...(value && { value: limitFieldSize(value) }),
      }))
    },
    encode: (job) => encode(schemas, job),
    details: (question) => fetchSchemaDetails(api, question),
  }
}

async function encode(
  schemas: RecordSchemas,
  { topic, part, json, schema }: EncodingJob,
): ReturnType<SchemaJobs['encode']> {
  if ('like' in schema) {
    // If the JSON is unchanged, reuse the original bytes. Encoding the same JSON again could give different bytes, and Kafka
    // treats a record key with different bytes as a different key.
    const decode = await schemas.prepare(topic, [schema.like])
    if (decode(schema.like, part)?.json === json) return schema.like[part]!
  }
  const encoder = await ('like' in schema
    ? schemas.encoderForRecord(topic, schema.like, part)
    : schemas.encoderFor(topic, part, {
        // The page always names the latest version, which must not count as a choice for a key.
        version: part === 'key' ? undefined : schema.version,
        message: schema.message ?? undefined,
      }))
  if (encoder === null) return { refusal: `the registry has no schema for the ${part}` }
  try {
    return encoder.encode(json)
  } catch (error) {
    return {
      refusal: `the ${part} does not fit schema ${encoder.schemaId}: ${messageOf(error).slice(0, PROBLEM_CHARACTERS)}`,
    }
  }
}

function limitFieldSize(field: DecodedField): DecodedField {
  if (field.json === null) return { json: null, problem: field.problem.slice(0, PROBLEM_CHARACTERS) }
  if (field.json.length <= JSON_CHARACTERS_MAX) return field
  return { json: null, problem: 'the JSON is too long for the dashboard: use millrace consume' }
}
