/**
 * `consume` prints a record with a schema twice: as bytes, and decoded. A checksum of each lets `produce` tell which of them
 * was edited, even on a cluster that lacks the schema. Pure.
 */
import { isUtf8 } from 'node:buffer'
import { crc32 } from 'node:zlib'
import { asBuffer } from '@millrace/base'
import { ExactNumber, InvalidSchemaError, parseJson, printJson } from '@millrace/schema-formats'

const DEPTH_MAX = 1000

/** Returns 16 hexadecimal digits: the CRC-32 of the bytes, and that of the canonical JSON. */
export function decodedChecksum(bytes: Uint8Array | string, json: string): string {
  // JSON whose schema id is in a header loses its spaces with `--value-format json`, which is no edit.
  const stored = typeof bytes === 'string' ? Buffer.from(bytes) : asBuffer(bytes)
  const isText = stored[0] !== 0 && isUtf8(stored)
  return [isText ? canonicalJson(stored.toString()) : stored, canonicalJson(json)]
    .map((data) => crc32(data).toString(16).padStart(8, '0'))
    .join('')
}

/**
 * Returns the same text for JSON that differs only in spaces, key order, escapes, and the notation of numbers.
 * @param mapNumber replaces the text of each number
 */
export function canonicalJson(json: string, mapNumber = (text: string): string => text): string {
  try {
    const number = (text: string): ExactNumber => new ExactNumber(canonicalNumber(mapNumber(text)))
    return printJson(parseJson(json, { depthMax: DEPTH_MAX, number }), { sortKeys: true })
  } catch (error) {
    // Text past the parser's limits, or text that is not JSON, is compared as it is.
    if (error instanceof InvalidSchemaError) return json
    throw error
  }
}

export function canonicalNumber(text: string): string {
  const [, sign, whole, fraction = '', exponent = '0'] =
    /^(-?)(\d+)(?:\.(\d+))?(?:[eE](.+))?$/.exec(text) ?? []
  if (whole === undefined) return text
  const all = whole + fraction
  let end = all.length
  while (all[end - 1] === '0') end -= 1
  return end === 0
    ? '0'
    : `${sign}${all.slice(0, end).replace(/^0+/, '')}e${Number(exponent) + whole.length - end}`
}
