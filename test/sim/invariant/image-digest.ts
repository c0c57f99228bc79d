/**
 * Fingerprints of metadata. Those of records depend on their order; those of images do not depend on the order of maps.
 */
import { crc32c } from '@millrace/base'
import { imageRecords, type MetadataImage, type MetadataRecord } from '@millrace/metadata'
import { encodeMetadataRecord } from '@millrace/protocol'

const PRIME = 0x9e3779b1

/** @returns the fingerprint `before`, extended by these records */
export function chainRecords(before: number, records: readonly MetadataRecord[]): number {
  let hash = before
  for (const record of records) hash = Math.imul(hash ^ crc32c(encodeMetadataRecord(record)), PRIME) >>> 0
  return hash
}

/** Sums the hashes of the image's records, because maps with the same content may have different orders. */
export function digestImage(image: MetadataImage): number {
  let sum = 0
  for (const record of imageRecords(image)) {
    const bytes = encodeMetadataRecord(record)
    sum = (sum + Math.imul(crc32c(bytes) ^ bytes.length, PRIME)) >>> 0
  }
  return sum
}
