/**
 * Follows the bucket and the heads through all clusters of a run. It judges each new head and each backup, and checks
 * that no object goes while one of them needs it.
 */
import { getOrInsert, ObjectStoreError } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { RemoteHead, RemoteStore } from '@millrace/protocol'
import { type BucketChange, EventKind, type World } from '@millrace/sim'
import { type CheckpointName, parseCheckpointKey } from '../../../packages/tiering/src/index.ts'
import { chooseBackup } from '../../../packages/backup/src/restore/backup-choice.ts'
import { WALL_START_MS } from '../cluster/cluster-target.ts'
import {
  endsIn,
  isStale,
  judgeCompleteness,
  judgeCut,
  judgeOpenTransactions,
  judgeStaleHead,
  judgeTable,
  startsIn,
} from './backup-judge.ts'
import { BucketReader, type HeadContent } from './bucket-reader.ts'
import type { BucketConfig } from './bucket-settings.ts'
import type { CommittedLog } from './committed-log.ts'
import { type Finding, judgeHead } from './head-judge.ts'
import type { Ledger } from './ledger.ts'

export interface StoredBackup {
  readonly id: string
  readonly key: string
  readonly storeId: string
  readonly number: number
  readonly image: MetadataImage
  /** The keys that it needs, with its own. */
  readonly keys: ReadonlySet<string>
}

const HOUR_MS = 3_600_000
const OF_PARTITION = /^[^/]+\/topics\/([^/]+)\/(\d+)\/(\d+)-/

export class BucketWatch {
  readonly #world: World
  readonly #deleteDelayMs: number
  readonly #keepsHourly: boolean
  readonly #reader: BucketReader
  /** The cluster that writes to each store. */
  readonly #owners = new Map<string, Ledger>()
  /** The clusters that may delete in each store besides its owner. */
  /** The cluster that has written each reservation of schema ids. */
  readonly #reservers = new Map<string, Ledger>()
  readonly #heirs = new Map<string, Set<Ledger>>()
  readonly #ledgers: Ledger[] = []
  readonly #checkpoints: CheckpointName[] = []
  readonly #backups: StoredBackup[] = []
  /** The heads of the running cluster. */
  readonly #heads = new Map<CommittedLog, { readonly head: RemoteHead; keys: ReadonlySet<string> }>()
  /** The key of the first backup that each store's cluster has acknowledged. */
  readonly #firstKeys = new Map<string, string>()
  /** For each store, the highest number of the backups that an operator has given up. */
  readonly #givenUp = new Map<string, number>()
  #sweptMs = -Infinity

  constructor(world: World, { deleteDelayMs, hourlyBackups = 0 }: BucketConfig) {
    this.#world = world
    this.#deleteDelayMs = deleteDelayMs
    this.#keepsHourly = hourlyBackups > 0
    this.#reader = new BucketReader(world.bucket)
    world.bucket.listeners.push((change) => this.#onChange(change))
  }

  /** The clusters before this one are gone. @param takesOver whether it may delete where its parent could */
  follow(ledger: Ledger, takesOver: boolean): void {
    const parent = this.#ledgers.at(-1)
    this.#ledgers.push(ledger)
    this.#heads.clear()
    for (const [storeId, owner] of takesOver ? this.#owners : []) {
      const heirs = this.#heirs.get(storeId) ?? new Set()
      if (owner === parent || heirs.has(parent!)) this.#heirs.set(storeId, heirs.add(ledger))
    }
    ledger.onImage.push((image) => this.#onImage(ledger, image))
  }

  /** The backups that this cluster has stored, by their numbers. */
  backupsOf(ledger: Ledger): StoredBackup[] {
    return this.#backups
      .filter(({ storeId }) => this.#owners.get(storeId) === ledger)
      .toSorted((a, b) => a.number - b.number)
  }

  /** Call it before a request that deletes the backups up to this number. */
  giveUp(storeId: string, number: number): void {
    this.#givenUp.set(storeId, number)
  }

  /** A backup must stay until a newer checkpoint is old enough, or another cluster takes its store over. An hourly one stays. */
  isKept({ key, storeId, number }: Pick<StoredBackup, 'key' | 'storeId' | 'number'>): boolean {
    // A backup that is given up can be restored, and needs its objects, for as long as the bucket lists it.
    if (this.#isGivenUp(storeId, number) && this.#world.bucket.contentOf(key) === undefined) return false
    if (this.#keepsHourly && this.#firstKeys.get(storeId) === key) {
      const next = this.backupsOf(this.#owners.get(storeId)!).find((one) => one.number > number)
      // A backup that was made at the same time may take its place.
      if (next === undefined || next.image.remoteStore!.backupKey >= key) return true
    }
    if (this.#heirs.has(storeId)) return false
    const oldMs =
      WALL_START_MS + this.#world.nowMs + 2 * this.#owners.get(storeId)!.skewMs - this.#deleteDelayMs
    return !this.#checkpoints.some(
      (one) => one.storeId === storeId && one.number > number && one.writtenAtMs <= oldMs,
    )
  }

  /** Whether the running cluster should delete this object soon, once all its checkpoints are old enough. */
  isGarbage(key: string): boolean {
    const ledger = this.#ledgers.at(-1)!
    const { remoteStore, topics } = ledger.image!
    const storeId = key.split('/')[0]!
    if (storeId !== remoteStore?.storeId && !remoteStore?.takenOver.some((id) => id === storeId)) return false
    // With hourly backups, the wait for a source's silence outlasts the run.
    if (key.endsWith('.takeover') || (this.#keepsHourly && storeId !== remoteStore.storeId)) return false
    const retained = this.#backups.filter((backup) => this.#isRetained(backup, remoteStore))
    const needs = [...retained, ...this.#heads.values()].map(({ keys }) => keys)
    if (needs.some((keys) => keys.has(key))) return false
    if (key.endsWith('.pin'))
      return (
        storeId !== remoteStore.storeId ||
        needs.every((keys) => [...keys].every((one) => one.startsWith(storeId)))
      )
    const checkpoint = parseCheckpointKey(key)
    if (checkpoint !== null)
      return storeId !== remoteStore.storeId || this.#checkpoints.some((one) => isAfter(one, checkpoint))
    const [, topicId, index, number] = OF_PARTITION.exec(key)!
    const topic = [...topics.values()].find(({ id }) => id === topicId)
    // A leader may still make the head that has the next number.
    const isAhead = Number(number) > (topic?.partitions[Number(index)]?.head?.number ?? 0)
    return topic === undefined || !isAhead || storeId !== remoteStore.storeId
  }

  #isGivenUp(storeId: string, number: number): boolean {
    return number <= (this.#givenUp.get(storeId) ?? 0)
  }

  /** Whether the backup may outlast newer ones: as the last verified one, or as the first of its hour. */
  #isRetained({ key, storeId }: StoredBackup, { verifiedKey }: RemoteStore): boolean {
    if (key === verifiedKey) return true
    if (!this.#keepsHourly) return false
    const names = this.#world.bucket.keys(`${storeId}/backups/`).map((one) => parseCheckpointKey(one)!)
    const hourOf = ({ atMs }: CheckpointName): number => Math.floor(atMs / HOUR_MS)
    const ofHour = names.filter((name) => hourOf(name) === hourOf(parseCheckpointKey(key)!))
    return key === ofHour[0]?.key || key === ofHour.find(({ isPartial }) => !isPartial)?.key
  }

  #onImage(ledger: Ledger, image: MetadataImage): void {
    const { storeId, backupKey = '' } = image.remoteStore ?? {}
    if (backupKey !== '' && !this.#firstKeys.has(storeId!)) this.#firstKeys.set(storeId!, backupKey)
    for (const pendingId of image.remoteStore?.pendingStoreIds ?? []) this.#owners.set(pendingId, ledger)
    if (storeId !== undefined && !this.#owners.has(storeId)) this.#owners.set(storeId, ledger)
    if (storeId !== undefined && this.#owners.get(storeId) !== ledger)
      ledger.violate('own-store', `the cluster has the store ${storeId} of an earlier one`)
    const logs = ledger.logsOf(image)
    for (const log of this.#heads.keys()) if (!logs.includes(log)) this.#heads.delete(log)
    for (const log of logs) {
      const { head } = image.partition(log.identity.topic, log.identity.partition)!
      const before = this.#heads.get(log)
      if (head === undefined || (before !== undefined && isSame(head, before.head))) continue
      this.#onHead(ledger, log, head, before?.head)
    }
  }

  #onHead(ledger: Ledger, log: CommittedLog, head: RemoteHead, before: RemoteHead | undefined): void {
    const report = reporter(ledger, `head ${head.number} of ${log.name}`)
    if (before?.isTiered === true && head.startOffset < before.startOffset)
      report(['start-only-rises', `its start fell from ${before.startOffset} to ${head.startOffset}`])
    if (before?.isTiered === true && head.isTiered && head.endOffset < before.endOffset)
      report(['record-is-safe', `its end fell from ${before.endOffset} to ${head.endOffset}`])
    const problem = ledger.raiseStart(log, head.startOffset)
    if (problem !== null)
      report(['retention-keeps-enough', `it begins at ${head.startOffset}, but ${problem}`])
    const known = { head, keys: new Set<string>() as ReadonlySet<string> }
    this.#heads.set(log, known)
    ledger.count('heads')
    this.#chart(() => `head of ${log.name}: ${JSON.stringify(head)}`)
    this.#soon(report, async () => {
      const content = await this.#reader.contentOf(head)
      known.keys = content.keys
      if (content.objects.some(({ isMerged }) => isMerged)) ledger.count('heads with merged objects')
      report(judgeHead(head, content, log))
    })
  }

  #onChange({ key, content, previous, node }: BucketChange): void {
    if (node === null) return
    this.#chart(() => `${node} ${content === null ? 'deletes' : 'stores'} ${key}`)
    const ledger = this.#ledgers.find(({ cluster }) => cluster.nodes.some(({ plan }) => plan.name === node))!
    const storeId = key.split('/')[0]!
    // Every restore adds an object here, outside all stores. The PUT of its own failed try can arrive late, with the same key.
    if (
      storeId === 'restores' &&
      content !== null &&
      getOrInsert(this.#reservers, key, () => ledger) === ledger
    )
      return
    const isHeir = content === null && this.#heirs.get(storeId)?.has(ledger) === true
    if (this.#owners.get(storeId) !== ledger && !isHeir)
      return ledger.violate('own-store', `${node} has changed ${key}, in the store of another cluster`)
    if (content === null) return this.#onDeleted(ledger, key, isHeir)
    if (previous !== null) {
      if (!previous.equals(content)) ledger.violate('needed-object-exists', `${node} has overwritten ${key}`)
      return
    }
    const checkpoint = parseCheckpointKey(key)
    if (checkpoint === null) return
    this.#checkpoints.push(checkpoint)
    // A backup that arrives late may have lost its objects already.
    const isLate = this.#isGivenUp(storeId, checkpoint.number) || !this.isKept(checkpoint)
    if (checkpoint.isBackup && !isLate) this.#onBackup(ledger, checkpoint)
  }

  #onDeleted(ledger: Ledger, key: string, isHeir: boolean): void {
    ledger.count(isHeir ? 'objects deleted after a take-over' : 'objects deleted')
    if (this.#world.nowMs > this.#sweptMs + this.#deleteDelayMs) {
      this.#sweptMs = this.#world.nowMs
      ledger.count('sweeps')
    }
    for (const [log, { head, keys }] of this.#heads) {
      if (keys.has(key))
        ledger.violate(
          'needed-object-exists',
          `${key} is deleted, but head ${head.number} of ${log.name} needs it`,
        )
    }
    for (const backup of this.#backups) {
      if (backup.keys.has(key) && this.isKept(backup))
        ledger.violate('needed-object-exists', `${key} is deleted, but the backup ${backup.id} needs it`)
    }
  }

  #onBackup(ledger: Ledger, { id, key, storeId, number, atMs }: CheckpointName): void {
    const report = reporter(ledger, `the backup ${id}`)
    this.#soon(report, async () => {
      const { image, stale = [] } = await chooseBackup(this.#reader.store(), id)
      const logs = ledger.logsOf(image)
      const keys = new Set([key])
      for (const log of logs) {
        const content = await this.#judgeBackedUp(
          log,
          image,
          reporter(ledger, `${log.name} in the backup ${id}`),
          isStale(log, stale),
        )
        for (const needed of content.keys) keys.add(needed)
      }
      report(
        judgeCut(ledger, logs, endsIn(image), startsIn(image), stale) ??
          judgeCompleteness(ledger, image, atMs - WALL_START_MS - ledger.skewMs, stale),
      )
      if (stale.length > 0) ledger.count('partial backups')
      this.#backups.push({ id, key, storeId, number, image, keys })
      ledger.count('backups')
      if (logs.some((log) => log.hasOpenTransaction(endsIn(image)(log))))
        ledger.count('cuts through transactions')
    })
  }

  async #judgeBackedUp(
    log: CommittedLog,
    image: MetadataImage,
    report: Report,
    isOld: boolean,
  ): Promise<HeadContent> {
    const { head } = image.partition(log.identity.topic, log.identity.partition)!
    if (head === undefined) return { keys: new Set(), objects: [] }
    const content = await this.#reader.contentOf(head)
    report(judgeHead(head, content, log) ?? judgeOpenTransactions(head, log))
    if (head.startOffset > log.keptFrom)
      report(['retention-keeps-enough', `it begins at ${head.startOffset}, the log at ${log.keptFrom}`])
    if (isOld) report(judgeStaleHead(head))
    else if (log.identity.isCompacted) report(judgeTable(content, log, head.endOffset))
    return content
  }

  #chart(text: () => string): void {
    const { trace, nowMs } = this.#world
    if (trace.isRecording) trace.recordLine(nowMs, EventKind.bucket, null, text())
  }

  /** Runs the check in an event of its own. It waits only for promises, so it ends within that event. */
  #soon(report: Report, check: () => Promise<void>): void {
    this.#world.scheduler.schedule(0, EventKind.task, null, () => {
      void check().catch((error: unknown) => {
        if (!(error instanceof ObjectStoreError)) throw error
        report(['needed-object-exists', error.message])
      })
    })
  }
}

type Report = (finding: Finding | null) => void

export function reporter(ledger: Ledger, subject: string): Report {
  return (finding) => {
    if (finding !== null) ledger.violate(finding[0], `${subject}: ${finding[1]}`)
  }
}

function isAfter(one: CheckpointName, other: CheckpointName): boolean {
  return one.storeId === other.storeId && one.number > other.number
}

/** Each node has decoded its own copy of a head. */
function isSame(one: RemoteHead, other: RemoteHead): boolean {
  return one === other || JSON.stringify(one) === JSON.stringify(other)
}
