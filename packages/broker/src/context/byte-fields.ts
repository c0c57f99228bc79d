/** A request's bytes are views of memory that its connection reuses. A request that is passed on later needs copies. */
import { ownedCopy } from '@millrace/base'
import type { Api } from '@millrace/protocol'

/** Copies all byte fields, at any depth. */
export function copyByteFields<T>(value: T): T {
  if (value instanceof Uint8Array) return ownedCopy(value) as unknown as T
  if (Array.isArray(value)) return value.map(copyByteFields) as T
  if (value === null || typeof value !== 'object') return value
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, copyByteFields(inner)])) as T
}

export function hasByteFields(fields: Api['request']): boolean {
  return fields.some(({ type }) => {
    const inner = type.kind === 'array' ? type.element : type
    return inner.kind === 'struct' ? hasByteFields(inner.fields) : inner.kind === 'bytes'
  })
}
