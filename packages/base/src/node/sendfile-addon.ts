/**
 * Loads the addon that is built from `native/sendfile.c`. Its functions take files and sockets as descriptors, and return a
 * negative errno on failure.
 */
import { loadBundledAddon } from '../bundled-addon.ts'
import { platform } from './platform.ts'

export interface SendfileAddon {
  /** @returns the number of bytes that the socket took */
  send(socket: number, file: number, position: number, length: number): number
  cork(socket: number, isCorked: 0 | 1): number
  /** @returns 1 if all these bytes are in the page cache, else 0 */
  cached(file: number, position: number, length: number): number
  /**
   * See `PageCache.verify`. Undefined if the processor has no CRC instructions.
   * @param done gets a position and an offset for each range
   */
  readonly verify?: (
    file: number,
    position: number,
    offset: number,
    endPosition: number,
    leaderEpoch: number,
    rangeBytes: number,
    rangesMax: number,
    done: (ends: number[]) => void,
  ) => void
  /** See `PageCache.detach`. */
  detach(file: number, position: number): number
  /** See `PageCache.drop`. */
  drop(file: number, position: number, length: number): number
  /** @returns 1 if this is the file's only open descriptor on the machine; an errno if it is not, or if that is unknown */
  alone(file: number): number
  /** @returns 1 if `send` and `detach` work on the file system of this open directory, else 0 */
  probe(directory: number): number
  /** Returns the pages that the C library has kept after `free` to the system. @returns 1 if there were any, else 0 */
  trim(): number
  /**
   * Ends the process with `exitCode` if this is not called again within `seconds`. The time counts from the first SIGTERM or SIGINT.
   * @param phase 0: running; 1: stopping, so the time counts at once; 2: exiting, which also omits the message about the main thread
   */
  watch(seconds: number, exitCode: number, phase: 0 | 1 | 2): number
}

let loaded: ReturnType<typeof loadBundledAddon<SendfileAddon>> | undefined

function loadAddon(): Exclude<typeof loaded, undefined> {
  if (loaded === undefined) loaded = loadBundledAddon<SendfileAddon>('sendfile')
  return loaded
}

export function sendfileAddon(): SendfileAddon | null {
  return loadAddon()?.exports ?? null
}

/** How large responses are sent, for `millrace --version --verbose`. */
export function describeSendfile(): string {
  const addon = loadAddon()
  return addon === null || !platform.hasSocketHandles
    ? 'copies through memory'
    : `${addon.file} (sendfile, without TLS)`
}
