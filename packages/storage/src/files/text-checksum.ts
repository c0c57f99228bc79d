import { crc32c } from '@millrace/base'

/** @returns the CRC-32C, as eight hexadecimal digits */
export function textChecksum(text: string): string {
  return crc32c(Buffer.from(text)).toString(16).padStart(8, '0')
}
