/** The errors of the registry's API, with Confluent's codes. The first three digits are the HTTP status. */
import { isObject, tryParseJson } from './json-value.ts'

const ERROR_CODES = {
  BAD_REQUEST: 400,
  FORBIDDEN: 40301,
  NO_SUCH_PATH: 404,
  SUBJECT_NOT_FOUND: 40401,
  VERSION_NOT_FOUND: 40402,
  SCHEMA_NOT_FOUND: 40403,
  SUBJECT_SOFT_DELETED: 40404,
  SUBJECT_NOT_SOFT_DELETED: 40405,
  VERSION_SOFT_DELETED: 40406,
  VERSION_NOT_SOFT_DELETED: 40407,
  NO_SUBJECT_CONFIG: 40408,
  NO_SUBJECT_MODE: 40409,
  METHOD_NOT_ALLOWED: 405,
  INCOMPATIBLE: 409,
  /** Used only between brokers: a write was forwarded to a broker that is not the registry's writer. */
  NOT_THE_WRITER: 421,
  /** Used only between brokers: the writer's job thread is starting, so the forwarding broker must try again. */
  THREAD_STARTING: 42101,
  UNPROCESSABLE: 422,
  INVALID_SCHEMA: 42201,
  INVALID_VERSION: 42202,
  INVALID_LEVEL: 42203,
  INVALID_MODE: 42204,
  NOT_PERMITTED: 42205,
  STILL_REFERENCED: 42206,
  INVALID_SUBJECT: 42208,
  TOO_LARGE: 42209,
  BUSY: 429,
  STORE: 50001,
  TIMEOUT: 50002,
  /** Millrace-specific: schemas may exist, but this broker doesn't serve them. Tools show raw bytes, and serdes wait. */
  NONE_OFFERED: 50090,
  /** Millrace-specific: `_schemas` is unreadable and may belong to another registry. The CLI warns and continues. */
  OWNER_UNKNOWN: 50091,
} as const

export interface RegistryResponse {
  readonly status: number
  readonly body: string
}

export class RegistryError extends Error {
  override readonly name = 'RegistryError'
  readonly code: keyof typeof ERROR_CODES

  constructor(code: keyof typeof ERROR_CODES, message: string) {
    super(message)
    this.code = code
  }

  static isInResponse(body: string, code: keyof typeof ERROR_CODES): boolean {
    const parsed = tryParseJson(body)
    return isObject(parsed) && parsed['error_code'] === ERROR_CODES[code]
  }

  get response(): RegistryResponse {
    const code = ERROR_CODES[this.code]
    const body = JSON.stringify({ error_code: code, message: this.message })
    return { status: Number(String(code).slice(0, 3)), body }
  }
}
