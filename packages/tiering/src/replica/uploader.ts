/** Does the I/O for one leadership's `UploadMachine`, and decides nothing. `UploadQueue` says when a step may run. */
import { unreachable } from '@millrace/base'
import { ErrorCode, type RemoteHead } from '@millrace/protocol'
import { awaitDiskStep } from '@millrace/storage'
import type { BackupPoint } from '../core/backup-point.ts'
import type { UploadEvent, UploadStep, UploadTask } from '../core/upload-events.ts'
import { UploadMachine } from '../core/upload-machine.ts'
import { HeadUpdater } from './head-updater.ts'
import { LogSource } from './log-source.ts'
import { logFieldsOf, pause, type RemoteDependencies, type RemotePartition } from './remote-dependencies.ts'
import { planUpload, type UploadPlan } from './upload-plan.ts'

const DONE = { kind: 'done' } as const

export class Uploader {
  readonly partition: RemotePartition
  readonly changes: HeadUpdater
  failure: Error | null = null
  readonly #dependencies: RemoteDependencies
  readonly #machine: UploadMachine<UploadPlan>
  /** Caches the producer state at the end of the remote log. Valid while `manifestKey` is the current manifest. */
  #producers: { readonly manifestKey: string; readonly bytes: Buffer } | null = null

  constructor(partition: RemotePartition, dependencies: RemoteDependencies) {
    this.partition = partition
    this.#dependencies = dependencies
    this.#machine = new UploadMachine(partition, dependencies)
    this.changes = new HeadUpdater(partition, dependencies)
  }

  get isStopped(): boolean {
    return this.#machine.isStopped
  }

  get isUploadEnabled(): boolean {
    return this.#machine.isUploadEnabled
  }

  get pausesCompaction(): boolean {
    return this.#machine.pausesCompaction(this.#nowMs)
  }

  /** See `UploadMachine.keptOffset`. */
  get keptOffset(): number {
    return this.#machine.keptOffset
  }

  /** @throws DiskError */
  get lag(): { readonly lagBytes: number; readonly lagMs: number } {
    return this.#machine.sampleLag(this.#nowMs)
  }

  get uploadedSinceBackupBytes(): number {
    return this.#machine.backupPoints.uploadedSinceBackupBytes
  }

  /** Whether the newest backup may still refer to a lost object that has been replaced since. */
  get isBackupStale(): boolean {
    return this.#machine.backupPoints.isRepairedSinceBackup && this.#machine.isBackedUp
  }

  /** For how long backups have been waiting for the same open transaction. */
  sampleStableOffsetAgeMs(): number {
    return this.#machine.sampleStableOffsetAgeMs(this.#nowMs)
  }

  addBackupPoint(cutId: string): BackupPoint {
    return this.#machine.addBackupPoint(cutId)
  }

  cutBackup(point: BackupPoint, isFull: boolean): void {
    this.partition.writeStaged()
    this.#machine.cutBackup(point, isFull)
  }

  /** Gives up the pending backups of this partition. They begin again, or are partial. */
  voidBackupPoints(): void {
    this.#machine.backupPoints.voidAll()
  }

  requestReupload(head: RemoteHead): void {
    this.#machine.requestReupload(head)
  }

  isReplacing(head: RemoteHead): boolean {
    return this.#machine.isReplacing(head)
  }

  /** The step that is due; null if none is. Don't call it while a step runs. @throws DiskError */
  nextStep(): UploadStep | null {
    return this.#machine.nextStep(this.#nowMs)
  }

  /** @throws ObjectStoreError, DiskError, CorruptLogError, InterruptedError */
  async run(step: UploadStep): Promise<void> {
    let event: UploadEvent<UploadPlan> = { kind: 'start', step }
    for (;;) {
      const effect = this.#machine.handle(event, this.#nowMs)
      if (effect.kind === 'fail') throw effect.error
      if (effect.kind === 'end') {
        if (effect.restartCause !== undefined)
          this.#dependencies.report(
            logFieldsOf(this.partition),
            effect.restartCause,
            'an upload begins again',
          )
        return
      }
      try {
        event = await this.#perform(effect)
      } catch (error) {
        event = { kind: 'failed', error }
      }
    }
  }

  stop(): void {
    this.#machine.stop()
    this.changes.stop()
  }

  get #nowMs(): number {
    return this.#dependencies.clock.monoMs()
  }

  async #perform(task: UploadTask<UploadPlan>): Promise<UploadEvent<UploadPlan>> {
    const { partition } = this
    const dependencies = this.#dependencies
    switch (task.kind) {
      case 'plan': {
        const { head } = this.#machine
        const producers = this.#producers?.manifestKey === head.manifestKey ? this.#producers.bytes : null
        return {
          kind: 'planned',
          plan: await planUpload({ ...task, partition, dependencies, head, producers }),
        }
      }
      case 'flush':
        await awaitDiskStep((done) => partition.log.flush(done))
        return DONE
      case 'upload-object': {
        const source = new LogSource(partition, dependencies, () => this.changes.throwIfStopped())
        try {
          await task.plan.draft.addObject(source, task.limitOffset, dependencies.config.objectBytes)
        } finally {
          source.release()
        }
        return DONE
      }
      case 'write-manifest': {
        const { draft, droppedTombstonesEnd } = task.plan
        return {
          kind: 'manifest-written',
          drafted: await draft.finish(task.startOffset, droppedTombstonesEnd),
        }
      }
      case 'commit':
        await this.changes.updateHead(() => this.#machine.headChange())
        this.#producers = {
          manifestKey: task.drafted.manifestKey,
          bytes: task.plan.draft.producers.serialize(),
        }
        return DONE
      case 'update-head':
        await this.changes.updateHead(() => this.#machine.headChange())
        return DONE
      case 'delete-records': {
        const errorCode = await partition.deleteRecords(task.beforeOffset, task.timeoutMs)
        return { kind: 'records-deleted', isDeleted: errorCode === ErrorCode.NONE }
      }
      case 'wait':
        await pause(dependencies, task.delayMs)
        return DONE
      default:
        return unreachable(task)
    }
  }
}
