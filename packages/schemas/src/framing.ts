/**
 * How a record names its schema, in Confluent's format. Usually a zero byte and the id in four bytes precede the payload.
 * Newer clients may use a header instead: a byte 1, a GUID of 16 bytes, and Protobuf's indexes. The header wins.
 */
import { asBuffer } from '@millrace/base'

/** A schema's id, or its GUID in the text form of a UUID. */
export type SchemaId = number | string

/** `bytes` and `start` are the arguments for a `PayloadDecoder`. */
export interface Frame {
  readonly id: SchemaId
  readonly bytes: Buffer
  readonly start: number
}

export const PREFIX_BYTES = 5
const GUID_PREFIX_BYTES = 17

export function prefixOf(id: number): Buffer {
  const prefix = Buffer.alloc(PREFIX_BYTES)
  prefix.writeInt32BE(id, 1)
  return prefix
}

/** The id in the prefix of a field that lies in `bytes`; negative if the field has no prefix. */
export function prefixedId(bytes: Uint8Array, start = 0, length = bytes.length): number {
  if (length < PREFIX_BYTES || bytes[start] !== 0) return -1
  return (bytes[start + 1]! << 24) | (bytes[start + 2]! << 16) | (bytes[start + 3]! << 8) | bytes[start + 4]!
}

/** Null if the header is damaged. */
export function headerId(header: Uint8Array): SchemaId | null {
  const id = prefixedId(header)
  if (id >= 0) return id
  if (header[0] !== 1 || header.length < GUID_PREFIX_BYTES) return null
  const hex = asBuffer(header).toString('hex', 1, GUID_PREFIX_BYTES)
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

/** @param header from `schemaHeaderOf` @returns null if the field names no schema */
export function frameOf(stored: Uint8Array, header: Uint8Array | null): Frame | null {
  const bytes = asBuffer(stored)
  if (header === null) {
    const id = prefixedId(bytes)
    return id < 0 ? null : { id, bytes, start: PREFIX_BYTES }
  }
  const id = headerId(header)
  if (id === null) return null
  const indexes = header.subarray(typeof id === 'number' ? PREFIX_BYTES : GUID_PREFIX_BYTES)
  return { id, bytes: indexes.length === 0 ? bytes : Buffer.concat([indexes, bytes]), start: 0 }
}
