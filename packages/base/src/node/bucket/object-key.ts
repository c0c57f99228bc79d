/** What both stores demand of a key. */
import { ObjectStoreError } from '../../object-store.ts'

/** The most keys in a listing, and in a deletion. */
export const PAGE_KEYS = 1000

/** Keys are also read from objects, so a damaged one must not lead out of the prefix. Names with a dot first are the store's. */
export function requireKey(key: string): void {
  if (key.split('/').some((part) => part === '' || part.startsWith('.') || /[\\\p{Cc}]/u.test(part)))
    throw new ObjectStoreError('damaged', `${JSON.stringify(key)} is not the key of an object`)
}

export function closedError(): ObjectStoreError {
  return new ObjectStoreError('unavailable', 'the bucket was closed')
}
