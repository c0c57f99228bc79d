/** The hash of one entry. The sum of a store's hashes is in its checkpoint, so this function is part of the stored format. */
import type { StateTotals } from '@millrace/base'

export const NO_TOTALS: StateTotals = { keys: 0, bytes: 0, checksum: 0 }

const FNV_BASIS = 0x811c9dc5
const FNV_PRIME = 0x01000193

/** FNV-1a, with a final mix so that sums of similar entries don't cancel out. @returns 0 for a deleted key */
export function rowHash(key: string, value: string | null, dueMs: number): number {
  if (value === null) return 0
  let hash = Math.imul(FNV_BASIS ^ key.length, FNV_PRIME)
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), FNV_PRIME)
  for (let at = 0; at < value.length; at++) hash = Math.imul(hash ^ value.charCodeAt(at), FNV_PRIME)
  if (dueMs !== Infinity)
    hash = Math.imul(Math.imul(hash ^ (dueMs | 0), FNV_PRIME) ^ (dueMs / 2 ** 32 + 1), FNV_PRIME)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  return hash ^ (hash >>> 13)
}

export function addTotals(one: StateTotals, other: StateTotals): StateTotals {
  return {
    keys: one.keys + other.keys,
    bytes: one.bytes + other.bytes,
    checksum: (one.checksum + other.checksum) | 0,
  }
}

export function isSameTotals(one: StateTotals, other: StateTotals): boolean {
  return one.keys === other.keys && one.bytes === other.bytes && one.checksum === other.checksum
}
