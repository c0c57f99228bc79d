import type { DiskError } from '@millrace/base'

const CODES: readonly string[] = ['ENOSPC', 'EDQUOT', 'EFBIG']

/**
 * Whether the error is a lack of space, quota or descriptors, or a file size limit. A retry may succeed, and neither
 * the stored data nor the disk is damaged.
 */
export function isOutOfSpace(error: DiskError): boolean {
  return CODES.includes(error.code) || isOutOfFiles(error)
}

/** No space or no quota: deleting something helps. */
export function isDiskFull({ code }: DiskError): boolean {
  return code === 'ENOSPC' || code === 'EDQUOT'
}

/** The process, or the system, has too many files open: the file was not touched. */
export function isOutOfFiles({ code }: DiskError): boolean {
  return code === 'EMFILE' || code === 'ENFILE'
}
