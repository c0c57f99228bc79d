/** The rules for object keys and the errors that both stores share. */
import { ObjectStoreError } from '@millrace/base'

/** The maximum number of keys in one page of a listing or in one delete request. */
export const PAGE_KEYS = 1000

/**
 * Rejects a key that could escape the prefix, because keys are also read from objects that may be corrupt. Names that begin with
 * a dot are reserved for the store.
 */
export function validateKey(key: string): void {
  if (key.split('/').some((part) => part === '' || part.startsWith('.') || /[\\\p{Cc}]/u.test(part)))
    throw new ObjectStoreError('damaged', `${JSON.stringify(key)} is not the key of an object`)
}

export const FULL_BUCKET_ADVICE =
  'Make room in the bucket of remote.storage.url, or raise its quota or cap. `millrace backup delete --all` shows what deleting ' +
  'backups would free, and asks before it does so'

export function createClosedError(): ObjectStoreError {
  return new ObjectStoreError('unavailable', 'the bucket was closed')
}
