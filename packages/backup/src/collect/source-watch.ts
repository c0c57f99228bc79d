/**
 * Watches a store that this cluster has taken over, for signs that its cluster still runs.
 *
 * The object `OWN/takeovers/SOURCE/NUMBER-TIME-RANDOM.takeover` records what the source's store held at that time: the newest
 * checkpoint's number, and the highest object number of each partition. Anything above those numbers is new, and is never deleted.
 * A new object restarts the wait for silence, since it may be a late upload. A checkpoint that was begun after the first
 * record proves that the source has returned, and ends the deletions until an operator steps in.
 */
import { type Clock, type Entropy, type ObjectStore, randomUuid, type Uuid } from '@millrace/base'
import {
  type CheckpointName,
  decodeEnvelope,
  encodeEnvelope,
  parseLogKey,
  retryIfObjectLost,
  topicsPrefix,
} from '@millrace/tiering'
import { longestRetentionMs, type RetentionPolicy } from '../core/backup-retention.ts'
import { listAllKeys } from '../store/checkpoint.ts'
import { partitionIdOf } from './sweep-marks.ts'

export interface SourceState {
  /** Null unless the source has been silent for long enough. Otherwise the highest object number of each partition. */
  readonly numbers: ReadonlyMap<string, number> | null
  readonly problem: string | null
}

export interface SourceLook {
  readonly ownId: Uuid
  readonly checkpoints: readonly CheckpointName[]
  readonly policy: RetentionPolicy
  /** The time from one of the source's checkpoints to the next. */
  readonly intervalMs: number
  readonly nowMs: number
}

interface TakeoverRecord {
  readonly key: string
  readonly checkpointNumber: number
  readonly atMs: number
}

type Numbers = [partitionId: string, number: number][]

const RECORD_KEY = /^(\d+)-(\d+)-[\w-]{22}\.takeover$/
const SILENCE_MS_MAX = 24 * 3_600_000
const MISSED_BACKUPS_MIN = 3

export class SourceWatch {
  readonly #store: ObjectStore
  readonly #env: { readonly clock: Clock; readonly entropy: Entropy }
  readonly #sourceId: Uuid
  /** Since when this process has seen nothing new. No jump of the wall clock shortens this part of the wait. */
  #silentSinceMonoMs: number

  constructor(store: ObjectStore, env: { readonly clock: Clock; readonly entropy: Entropy }, sourceId: Uuid) {
    this.#store = store
    this.#env = env
    this.#sourceId = sourceId
    this.#silentSinceMonoMs = env.clock.monoMs()
  }

  /** @throws ObjectStoreError */
  async look({ ownId, checkpoints, policy, intervalMs, nowMs }: SourceLook): Promise<SourceState> {
    const records = await listTakeoverRecords(this.#store, ownId, this.#sourceId)
    const [first, last] = [records[0], records.at(-1)]
    const checkpointNumber = checkpoints.at(-1)?.number ?? 0
    if (hasReturned(records, checkpoints))
      return {
        numbers: null,
        problem:
          `the cluster ${this.#sourceId} has run again since this cluster took it over, so nothing of it is deleted. ` +
          `Only one of the two should run. Once it is gone for good, delete ${ownId}/takeovers/ in the bucket`,
      }
    const present = await this.#listNumbers()
    const numbers = new Map(last && (await this.#readNumbers(last)))
    const hasNewObject = present.some(([partitionId, number]) => number > (numbers.get(partitionId) ?? -1))
    const backoff = `the cluster ${this.#sourceId} has written to the bucket since this cluster took it over. Nothing of it is deleted until it stays silent`
    if (last === undefined || checkpointNumber > last.checkpointNumber || hasNewObject) {
      const atMs = Math.max(Math.floor(this.#env.clock.wallMs()), (last?.atMs ?? 0) + 1)
      const highest = Math.max(checkpointNumber, last?.checkpointNumber ?? 0)
      const key = `${recordsPrefix(ownId, this.#sourceId)}${highest}-${atMs}-${randomUuid(this.#env.entropy)}.takeover`
      await this.#store.put(key, [encodeEnvelope(key, present)])
      this.#silentSinceMonoMs = this.#env.clock.monoMs()
      if (records.length > 1) await this.#store.delete(records.slice(1).map((record) => record.key))
      return { numbers: null, problem: last === undefined ? null : backoff }
    }
    const watchedMs = MISSED_BACKUPS_MIN * intervalMs
    const silenceMs = Math.max(2 * policy.deleteDelayMs, Math.min(SILENCE_MS_MAX, longestRetentionMs(policy)))
    if (nowMs - last.atMs < Math.max(silenceMs, watchedMs))
      return { numbers: null, problem: first === last ? null : backoff }
    const isWatched = this.#env.clock.monoMs() - this.#silentSinceMonoMs >= watchedMs
    return { numbers: isWatched ? numbers : null, problem: null }
  }

  #readNumbers({ key }: TakeoverRecord): Promise<Numbers> {
    return retryIfObjectLost(async () => decodeEnvelope<Numbers>(key, await this.#store.get(key)).fields)
  }

  async #listNumbers(): Promise<Numbers> {
    const numbers = new Map<string, number>()
    // A partition's keys sort by number.
    for await (const keys of listAllKeys(this.#store, topicsPrefix(this.#sourceId))) {
      for (const key of keys) {
        const parsed = parseLogKey(key)
        if (parsed !== null) numbers.set(partitionIdOf(key)!, parsed.number)
      }
    }
    return [...numbers]
  }
}

/** Oldest first. @throws ObjectStoreError */
export async function listTakeoverRecords(
  store: ObjectStore,
  ownId: Uuid,
  sourceId: Uuid,
): Promise<TakeoverRecord[]> {
  const prefix = recordsPrefix(ownId, sourceId)
  const records: TakeoverRecord[] = []
  for await (const keys of listAllKeys(store, prefix)) {
    for (const key of keys) {
      const [, number, atMs] = RECORD_KEY.exec(key.slice(prefix.length)) ?? []
      if (number !== undefined) records.push({ key, checkpointNumber: Number(number), atMs: Number(atMs) })
    }
  }
  return records.sort((a, b) => a.atMs - b.atMs)
}

/** Whether the source has begun one of these checkpoints after the takeover. */
export function hasReturned(
  [first]: readonly TakeoverRecord[],
  checkpoints: readonly CheckpointName[],
): boolean {
  return (
    first !== undefined &&
    checkpoints.some(({ number, atMs }) => number > first.checkpointNumber && atMs > first.atMs)
  )
}

function recordsPrefix(ownId: Uuid, sourceId: Uuid): string {
  return `${ownId}/takeovers/${sourceId}/`
}
