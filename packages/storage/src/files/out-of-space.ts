import type { DiskError } from '@millrace/base'

const CODES: readonly string[] = ['ENOSPC', 'EDQUOT', 'EFBIG']

/**
 * No space, no quota, too large a file, or too many open ones: it fails now and may succeed later; what is stored is sound, and
 * the disk too.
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
