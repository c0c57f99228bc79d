/** One request to a schema registry, on a connection of its own and without any of our clients. */
import { once } from 'node:events'
import { type IncomingMessage, request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { text } from 'node:stream/consumers'

export interface RegistryAccess {
  /** As PEM. */
  readonly ca?: string
  /** `user:password` */
  readonly auth?: string
}

/**
 * Posts the body, or gets the URL if there is none.
 * @returns the parsed answer @throws Error that starts with the status, unless that is 200
 */
export async function registryCall(
  url: string,
  access: RegistryAccess = {},
  body?: object,
): Promise<unknown> {
  const request = (url.startsWith('https:') ? httpsRequest : httpRequest)(url, {
    ...access,
    agent: false,
    method: body === undefined ? 'GET' : 'POST',
    headers: { 'content-type': 'application/json' },
  })
  const [response] = (await once(request.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
  const answer = await text(response)
  if (response.statusCode !== 200) throw new Error(`${response.statusCode}: ${answer}`)
  return JSON.parse(answer)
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
