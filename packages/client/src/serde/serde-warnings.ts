/** The warnings of the tools that convert records to and from JSON. */
import { processWarnings } from '../observe/warnings.ts'

/** Reports a problem that makes no call fail. A repeated message is dropped, so a message must not quote a value. */
export type Warn = (message: string) => void

/** Warns through `process.emitWarning`. */
export const warnProcess: Warn = (message) => processWarnings.warn(`serde:${message}`, message)
