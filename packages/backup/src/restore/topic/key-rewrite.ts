/**
 * Gives the keys of a compacted partition their values from a backup, by appending records and tombstones. Consumers read these
 * like any other write, so they converge without a restart. It runs on the leader.
 *
 * Invariants: a key with a committed write at or after `keptFrom` keeps that write, even if the write arrives meanwhile. So a
 * repeated rewrite appends only what is still missing. A large table takes several passes, each for a share of the keys.
 */
import { crc32c, type Offset } from '@millrace/base'
import { type Partition, pause } from '@millrace/partition'
import { errorInfo, ErrorCode, type RemoteHead } from '@millrace/protocol'
import { RecordBatchBuilder, type RecordView } from '@millrace/record'
import type { Catalog } from '@millrace/tiering'
import type { BackupContext } from '../../backup-host.ts'
import { BackupError } from '../../core/backup-error.ts'
import { localChunks, readLocalChunk, recordsOf, remoteChunks } from './committed-records.ts'

export interface KeyRewriteOptions {
  readonly context: BackupContext
  readonly catalog: Catalog
  readonly partition: Partition
  /** The wanted values are the last ones in these remote logs. */
  readonly heads: readonly RemoteHead[]
  readonly keptFrom: Offset
  readonly isDryRun: boolean
  /** Throws if the rewrite is no longer wanted. */
  check(): void
}

export interface KeyCounts {
  restoredKeys: number
  deletedKeys: number
}

interface KeyState {
  /** The digests of the key's wanted and present records; `ABSENT` for none or a tombstone. */
  wanted: number
  present: number
  /** The offset of the wanted record. */
  offset: number
  isKept: boolean
}

interface Correction {
  readonly key: string
  /** Null for a tombstone. */
  readonly record: RecordView | null
}

const ABSENT = -1
const KEYS_BYTES_MAX = 16 * 2 ** 20
const KEY_OVERHEAD_BYTES = 120
const BATCH_BYTES_MAX = 256 * 1024
const CORRECTIONS_MAX = 2000
const UNDECIDED_WAIT_MS = 20

class TooManyKeysError extends Error {}

/** @throws BackupError, ObjectStoreError */
export async function rewriteKeys(options: KeyRewriteOptions): Promise<KeyCounts> {
  const counts = { restoredKeys: 0, deletedKeys: 0 }
  const shares = [{ modulus: 1, remainder: 0 }]
  for (let share = shares.pop(); share !== undefined; share = shares.pop()) {
    try {
      await new RewritePass(options, share, counts).run()
    } catch (error) {
      if (!(error instanceof TooManyKeysError)) throw error
      const { modulus, remainder } = share
      shares.push(
        { modulus: 2 * modulus, remainder },
        { modulus: 2 * modulus, remainder: remainder + modulus },
      )
    }
  }
  return counts
}

class RewritePass {
  readonly #options: KeyRewriteOptions
  readonly #share: { readonly modulus: number; readonly remainder: number }
  readonly #counts: KeyCounts
  readonly #keys = new Map<string, KeyState>()
  #keysBytes = 0
  /** `#keys` reflects the log below this offset. */
  #scannedOffset = 0 as Offset

  constructor(options: KeyRewriteOptions, share: { modulus: number; remainder: number }, counts: KeyCounts) {
    this.#options = options
    this.#share = share
    this.#counts = counts
  }

  async run(): Promise<void> {
    const { partition, isDryRun } = this.#options
    await this.#readWanted()
    const { droppedTombstonesEnd } = partition.log.compaction
    this.#scannedOffset = partition.logStartOffset
    await this.#readPresent(true)
    // The scan may have seen a value, and then missed the tombstone that deleted it.
    if (partition.log.compaction.droppedTombstonesEnd !== droppedTombstonesEnd)
      throw new BackupError('compaction has removed tombstones while the keys were compared')
    if (isDryRun) {
      for (const state of this.#keys.values())
        if (needsCorrection(state)) this.#count(state.wanted === ABSENT)
      return
    }
    let pending: Correction[] = []
    for await (const corrections of this.#listCorrections())
      for (pending = corrections; pending.length > 0;) pending = await this.#appendSome(pending)
  }

  async #readWanted(): Promise<void> {
    const { catalog, heads, check } = this.#options
    for await (const chunk of remoteChunks(catalog, heads)) {
      check()
      for (const record of recordsOf(chunk)) {
        const state = this.#stateOf(record, true)
        if (state === undefined) continue
        state.wanted = digestOf(record)
        state.offset = record.offset
      }
    }
  }

  /** Reads on to the last stable offset. Later calls need no new keys, because they see only writes that are kept. */
  async #readPresent(addsKeys: boolean): Promise<void> {
    const { context, partition, keptFrom, check } = this.#options
    for await (const chunk of localChunks(
      context,
      partition,
      this.#scannedOffset,
      partition.lastStableOffset,
    )) {
      check()
      for (const record of recordsOf(chunk)) {
        const isKept = record.offset >= keptFrom
        const state = this.#stateOf(record, addsKeys && !isKept)
        if (state === undefined) continue
        if (isKept) state.isKept = true
        else state.present = digestOf(record)
      }
      this.#scannedOffset = chunk.endOffset as Offset
    }
  }

  async *#listCorrections(): AsyncGenerator<Correction[]> {
    const { catalog, heads } = this.#options
    const wrong = [...this.#keys].filter(([, state]) => needsCorrection(state))
    const deleted = wrong.flatMap(([key, { wanted }]) => (wanted === ABSENT ? [{ key, record: null }] : []))
    if (deleted.length < wrong.length) {
      for await (const chunk of remoteChunks(catalog, heads)) {
        yield [...recordsOf(chunk)].flatMap((record) => {
          const state = this.#stateOf(record, false)
          const isWanted =
            state?.offset === record.offset && state.wanted !== ABSENT && needsCorrection(state)
          return isWanted ? [{ key: textOf(record.key!), record }] : []
        })
      }
    }
    for (let first = 0; first < deleted.length; first += CORRECTIONS_MAX)
      yield deleted.slice(first, first + CORRECTIONS_MAX)
  }

  /** Appends one batch, and waits until it is committed. @returns the corrections that remain */
  async #appendSome(corrections: readonly Correction[]): Promise<Correction[]> {
    const { context, partition, check } = this.#options
    check()
    await this.#readPresent(false)
    // Nothing is awaited from here to the append, so no write can come between the check of a key and its correction.
    const undecided = this.#listUnscannedKeys()
    const builder = new RecordBatchBuilder({ maxBytes: Math.min(BATCH_BYTES_MAX, partition.maxBatchBytes) })
    const nowMs = Math.floor(context.env.clock.wallMs())
    const rest: Correction[] = []
    let isFull = false
    for (const correction of corrections) {
      const { key, record } = correction
      if (this.#keys.get(key)!.isKept) continue
      const mayAppend = !isFull && !undecided.has(key)
      if (mayAppend)
        isFull = !builder.tryAppend(nowMs, Buffer.from(key, 'latin1'), record?.value ?? null, record?.headers)
      if (mayAppend && !isFull) this.#count(record === null)
      else rest.push(correction)
    }
    if (builder.recordCount > 0) await appendBatch(partition, builder.build())
    else if (rest.length > 0) await pause(context, UNDECIDED_WAIT_MS)
    return rest
  }

  /** The keys of the records that may yet be committed or aborted. */
  #listUnscannedKeys(): Set<string> {
    const { context, partition } = this.#options
    const keys = new Set<string>()
    partition.writeStaged()
    const { logEndOffset } = partition.log
    for (let offset = this.#scannedOffset; offset < logEndOffset;) {
      const chunk = readLocalChunk(context, partition, offset, logEndOffset)
      for (const { key } of recordsOf(chunk)) if (key !== null) keys.add(textOf(key))
      offset = chunk.endOffset as Offset
    }
    return keys
  }

  #count(isDeleted: boolean): void {
    if (isDeleted) this.#counts.deletedKeys++
    else this.#counts.restoredKeys++
  }

  /** @returns undefined if the record has no key of this pass */
  #stateOf({ key: bytes }: RecordView, mayAdd: boolean): KeyState | undefined {
    const { modulus, remainder } = this.#share
    if (bytes === null || (modulus > 1 && checksumOf(bytes) % modulus !== remainder)) return undefined
    const key = textOf(bytes)
    const known = this.#keys.get(key)
    if (known !== undefined || !mayAdd) return known
    this.#keysBytes += key.length + KEY_OVERHEAD_BYTES
    if (this.#keysBytes > KEYS_BYTES_MAX && this.#keys.size > 0) throw new TooManyKeysError()
    const state = { wanted: ABSENT, present: ABSENT, offset: -1, isKept: false }
    this.#keys.set(key, state)
    return state
  }
}

function needsCorrection({ wanted, present, isKept }: KeyState): boolean {
  return wanted !== present && !isKept
}

function appendBatch(partition: Partition, batch: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (errorCode: ErrorCode): void =>
      reject(
        errorCode === ErrorCode.MESSAGE_TOO_LARGE
          ? new BackupError(
              `a record has ${batch.length} bytes uncompressed, which exceeds max.message.bytes. Restore with --as`,
              true,
            )
          : new BackupError(`a write failed with ${errorInfo(errorCode).name}`),
      )
    const failure = partition.own.append(batch, () => [{ succeed: resolve, fail }])
    if (failure !== null) fail(failure.errorCode)
  })
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}

function textOf(bytes: Uint8Array): string {
  return bufferOf(bytes).toString('latin1')
}

function checksumOf(bytes: Uint8Array): number {
  return crc32c(bufferOf(bytes), 0, bytes.length) >>> 0
}

/** 53 bits of two independent hashes, CRC-32C and FNV-1a, of the value and the headers. */
function digestOf({ value, headers }: RecordView): number {
  if (value === null) return ABSENT
  const described = headers.map((header) => [header.key, header.value && textOf(header.value)])
  const bytes = headers.length === 0 ? value : Buffer.concat([value, Buffer.from(JSON.stringify(described))])
  let fnv = 0x811c9dc5
  for (let at = 0; at < bytes.length; at++) fnv = Math.imul(fnv ^ bytes[at]!, 0x01000193)
  return checksumOf(bytes) * 2 ** 21 + (fnv >>> 11)
}
