/** Calls the schema registry of a Millrace broker over the client's own connections. */
import { ErrorCode, type RequestInputOf, type ResponseOf } from '@millrace/protocol'
import { BrokerError, ConfigError } from '../errors.ts'
import { isUnsupportedVersion } from './older-brokers.ts'

export interface RegistryRequest {
  readonly method: string
  /** The URL path, including the query string. */
  readonly path: string
  /** JSON, or empty. */
  readonly body: string
}

export interface RegistryResponse {
  readonly status: number
  readonly body: string
}

type SendRegistryRequest = (
  request: RequestInputOf<'SchemaRegistry'>,
) => Promise<ResponseOf<'SchemaRegistry'>>

/** @throws ConfigError if the broker has no registry */
export async function callRegistry(
  { method, path, body }: RegistryRequest,
  send: SendRegistryRequest,
): Promise<RegistryResponse> {
  try {
    const response = await send({ method, path, body: Buffer.from(body) })
    if (response.errorCode !== ErrorCode.NONE)
      throw new BrokerError(response.errorCode, 'the schema registry')
    return { status: response.status, body: response.body.toString() }
  } catch (error) {
    if (!isUnsupportedVersion(error)) throw error
    throw new ConfigError(
      'this broker has no schema registry, because it is not Millrace: give the URL of a registry',
    )
  }
}
