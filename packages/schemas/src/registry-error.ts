import { KIND } from '@millrace/base'
import { MillraceError } from '@millrace/client'

/**
 * A call to a schema registry has failed. `code` is `REGISTRY_REFUSED` if the registry has rejected the request itself,
 * and `REGISTRY_UNAVAILABLE` if the same request may succeed later. An authentication failure counts as unavailable.
 */
export class RegistryError extends MillraceError {
  static override readonly [KIND] = 'RegistryError'
  override readonly name = 'RegistryError'
  /** The HTTP status; 0 if no response came. */
  readonly status: number
  /** The registry's `error_code`, such as 40403; null if the response had none. */
  readonly errorCode: number | null

  constructor(message: string, status: number, errorCode: number | null, cause?: unknown) {
    const isFinal = isRegistryRejection(status, errorCode)
    super(isFinal ? 'REGISTRY_REFUSED' : 'REGISTRY_UNAVAILABLE', message, !isFinal, cause)
    this.status = status
    this.errorCode = errorCode
  }
}

/** Whether the registry itself says that something does not exist. A proxy's 404 does not count. */
export function isNotFound(error: unknown): error is RegistryError & { readonly status: 404 } {
  return error instanceof RegistryError && error.status === 404 && !error.retriable
}

export function nullIfNotFound<T>(request: Promise<T>): Promise<T | null> {
  return request.catch((error: unknown) => {
    if (isNotFound(error)) return null
    throw error
  })
}

/**
 * Whether the registry itself rejected the request. False for a response without an `error_code`, which is a proxy's error page.
 * Also false if the `error_code` is just 404, which means that the URL path is unknown.
 */
function isRegistryRejection(status: number, errorCode: number | null): boolean {
  if (errorCode === null) return false
  return status === 404 ? errorCode > 40_400 : [400, 409, 413, 422].includes(status)
}
