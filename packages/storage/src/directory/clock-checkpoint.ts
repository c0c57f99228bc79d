/**
 * Persists the last wall-clock times that this node considered correct, so that a restart neither hides a jump of the clock nor
 * begins the wait after a jump again. The file has no backup copy, because a corrupt or stale file only delays expiry.
 */
import type { Disk, DiskError } from '@millrace/base'
import { catchDiskError } from '../files/disk-step.ts'
import {
  formatMirroredCheckpoint,
  type MirroredFormat,
  readMirroredCheckpoint,
} from '../files/mirrored-checkpoint.ts'
import { AtomicFile } from './atomic-file.ts'

export interface SavedClock {
  /** The last wall-clock time that the node considered correct; −Infinity if there is none. */
  readonly trustedMs: number
  /** The time that the system clock jumped to, and how long the node has run since the jump. */
  readonly jump: { readonly wallMs: number; readonly lastedMs: number } | null
}

interface SavedClocks {
  /** The time of a node that has no peers to compare its clock with. */
  readonly own: SavedClock
  /** See `Clock.settledMs`. Null if the node has had no such time yet. */
  readonly settled: SavedClock | null
}

const NAME = 'clock-checkpoint'
const FORMAT: MirroredFormat = { fieldCount: 2, isEntryKept: false }
const TRUSTED_TIME_KEY = 'trusted-ms'
const JUMP_TIME_KEY = 'jump-to-ms'
const JUMP_DURATION_KEY = 'jump-lasted-ms'
const SETTLED_PREFIX = 'settled-'

export class ClockCheckpoint {
  readonly #disk: Disk
  readonly #path: string
  readonly #file: AtomicFile
  #entries: [string, number][] = []

  constructor(disk: Disk, directory: string) {
    this.#disk = disk
    this.#path = `${directory}/${NAME}`
    this.#file = new AtomicFile(disk, directory, NAME, () =>
      formatMirroredCheckpoint(this.#entries, FORMAT, 1),
    )
  }

  /** @returns null if there is no file. A corrupt or unreadable file yields no trusted time. */
  read(): SavedClocks | null {
    const numbers = new Map<string, number>()
    let isMissing = false
    catchDiskError(() => {
      isMissing = !this.#disk.exists(this.#path)
      const { entries, isVerified } = readMirroredCheckpoint(this.#disk, this.#path, FORMAT)
      if (isVerified) for (const [name, value] of entries!) numbers.set(name!, Number(value))
    })
    if (isMissing) return null
    const hasNoSettled = numbers.size > 0 && !numbers.has(SETTLED_PREFIX + TRUSTED_TIME_KEY)
    return { own: toClock(numbers, ''), settled: hasNoSettled ? null : toClock(numbers, SETTLED_PREFIX) }
  }

  save({ own, settled }: SavedClocks): Promise<DiskError | null> {
    this.#entries = [...toEntries(own, ''), ...(settled === null ? [] : toEntries(settled, SETTLED_PREFIX))]
    return new Promise((resolve) => this.#file.save(resolve))
  }
}

function toClock(numbers: ReadonlyMap<string, number>, prefix: string): SavedClock {
  const wallMs = numbers.get(prefix + JUMP_TIME_KEY)
  const lastedMs = numbers.get(prefix + JUMP_DURATION_KEY) ?? 0
  return {
    trustedMs: numbers.get(prefix + TRUSTED_TIME_KEY) ?? -Infinity,
    jump: wallMs === undefined ? null : { wallMs, lastedMs },
  }
}

function toEntries({ trustedMs, jump }: SavedClock, prefix: string): [string, number][] {
  const values = {
    [TRUSTED_TIME_KEY]: trustedMs,
    [JUMP_TIME_KEY]: jump?.wallMs ?? -1,
    [JUMP_DURATION_KEY]: jump?.lastedMs ?? -1,
  }
  return Object.entries(values).flatMap(([name, ms]) => (ms < 0 ? [] : [[prefix + name, Math.floor(ms)]]))
}
