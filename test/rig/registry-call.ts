/** One request to a schema registry, on a connection of its own and without any of our clients. */
import { once } from 'node:events'
import { type IncomingMessage, request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import { WAIT_MS } from './time-limits.ts'

export interface RegistryAccess {
  /** As PEM. */
  readonly ca?: string
  /** `user:password` */
  readonly auth?: string
}

const TIMED_OUT = '"error_code":50002'

/**
 * Posts the body, or gets the URL if there is none. Tries again if the registry ran out of time, because a first call
 * starts a thread and loads a format's library, which a busy machine can stretch beyond the registry's limit.
 * @returns the parsed answer @throws Error that starts with the status, unless that is 200
 */
export async function registryCall(
  url: string,
  access: RegistryAccess = {},
  body?: object,
): Promise<unknown> {
  for (const deadlineMs = performance.now() + WAIT_MS; ;) {
    const { status, answer } = await exchange(url, access, body)
    if (status === 200) return JSON.parse(answer)
    if (performance.now() > deadlineMs || !answer.includes(TIMED_OUT)) throw new Error(`${status}: ${answer}`)
    console.warn(`Trying ${url} again after ${answer}`)
  }
}

async function exchange(
  url: string,
  access: RegistryAccess,
  body: object | undefined,
): Promise<{ status: number | undefined; answer: string }> {
  const request = (url.startsWith('https:') ? httpsRequest : httpRequest)(url, {
    ...access,
    agent: false,
    method: body === undefined ? 'GET' : 'POST',
    headers: { 'content-type': 'application/json' },
  })
  const [response] = (await once(request.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
  return { status: response.statusCode, answer: await text(response) }
}

const SCHEMAS = {
  AVRO: '"string"',
  JSON: '{"type":"string"}',
  PROTOBUF: 'syntax = "proto3"; message Greeting { string text = 1; }',
}
export const FORMATS = Object.keys(SCHEMAS)

/** Makes the registry run each format's library. The subjects are `FORMATS`. @returns all subjects afterwards */
export async function registerEachFormat(url: string, access: RegistryAccess = {}): Promise<unknown> {
  for (const [schemaType, schema] of Object.entries(SCHEMAS))
    await registryCall(`${url}/subjects/${schemaType}/versions`, access, { schemaType, schema })
  return await registryCall(`${url}/subjects`, access)
}
