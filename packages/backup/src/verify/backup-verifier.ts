/**
 * Verifies backups in the background, one pass for one backup at a time. The progress is in the metadata, so another broker
 * continues where this one has stopped.
 *
 * Invariant: a pass begins only on the newest backup, and garbage collection keeps that backup from before the pass until after
 * it. So `verifiedKey` never names an expired backup, and a deleted object is not taken for a lost one.
 */
import { backoffMs, ObjectStoreError, type Offset } from '@millrace/base'
import type { RemoteStore, Verification } from '@millrace/protocol'
import { newestBackupKey, pause, RateLimiter } from '@millrace/tiering'
import { BackupError, PROBLEM_LENGTH_MAX } from '../core/backup-error.ts'
import type { BackupDependencies } from '../store/backup-dependencies.ts'
import { nullIfRefused, objectExists, readBackupIfIntact } from '../store/bucket-checks.ts'
import type { Checkpoint } from '../store/checkpoint.ts'
import { VerificationPass } from './verification-pass.ts'

interface VerifierDependencies extends BackupDependencies {
  /** Whether this broker maintains the remote store at present. */
  readonly isResponsible: () => boolean
  /** Asks for a backup at once, which repairs what it can. */
  readonly onLoss: () => void
}

const TASK = 'verification'
const CHECK_INTERVAL_MS = 1000
const SAVE_INTERVAL_MS = 10_000
const RETRY = { initialMs: 1000, maxMs: 30_000 }
const FAILURE_GRACE_MS = 30_000
const NO_PASS = { checkingKey: '', partitions: 0, offset: 0 as Offset }

export class BackupVerifier {
  readonly #dependencies: VerifierDependencies
  readonly #rateLimiter: RateLimiter
  /** Caches the backup of the last pass. */
  #checked: Checkpoint | null = null
  /** A backup whose own object is lost. It is not tried again. */
  #lostKey = ''
  #failingSinceMs = Infinity

  constructor(dependencies: VerifierDependencies) {
    const { env, config } = dependencies.context
    this.#dependencies = dependencies
    this.#rateLimiter = new RateLimiter(env.clock, config.remote.verification.bytesPerSecondMax)
  }

  async run(): Promise<void> {
    const { context, isResponsible } = this.#dependencies
    const intervalMs = Math.min(CHECK_INTERVAL_MS, context.config.remote.backupIntervalMs)
    for (let failures = 0; ;) {
      await pause(context, failures === 0 ? intervalMs : backoffMs(RETRY, failures))
      try {
        if (isResponsible()) await this.#maybeVerify()
        else [this.#checked, this.#lostKey] = [null, '']
        failures = 0
        this.#failingSinceMs = Infinity
      } catch (error) {
        if (!(error instanceof BackupError || error instanceof ObjectStoreError)) throw error
        failures++
        if (isResponsible()) await this.#reportFailure(error)
      }
    }
  }

  async #maybeVerify(): Promise<void> {
    const { state, store, context, onLoss } = this.#dependencies
    await state.changeStore((present) => present && this.#withNextPass(present))
    const verification = context.cluster.image.remoteStore?.verification ?? null
    if (verification === null) return state.setTaskProblem(TASK, null)
    const { checkingKey, checkedKey } = verification
    if (checkingKey === '') return this.#lostKey === '' ? state.setTaskProblem(TASK, null) : undefined
    const backup = await readBackupIfIntact(store, checkingKey).catch(async (error: unknown) => {
      if (error instanceof ObjectStoreError) await this.#maybeAbandon(checkingKey, null)
      throw error
    })
    if (backup === null) {
      context.env.log.error({ key: checkingKey }, 'a backup is missing or corrupt, so a new one is made')
      await this.#update(checkingKey, NO_PASS)
      // Ask only once in a row, in case the bucket loses every backup.
      if (this.#lostKey === '') onLoss()
      else
        await state.setTaskProblem(TASK, 'the newest backups are missing or corrupt when they are read back')
      this.#lostKey = checkingKey
      return
    }
    this.#lostKey = ''
    if (this.#checked?.name.key !== checkedKey)
      this.#checked = await readBackupIfIntact(store, checkedKey).catch(nullIfRefused)
    await this.#runPass(backup, verification)
    this.#checked = backup
  }

  /** Turns verification on or off, or begins a pass. @returns null if nothing changes */
  #withNextPass(store: RemoteStore): RemoteStore | null {
    const { config, env } = this.#dependencies.context
    const { isEnabled } = config.remote.verification
    if (!isEnabled || store.backedUpSinceMs < 0) {
      // Without verification, the last verified backup would be kept for ever.
      const verifiedKey = isEnabled ? store.verifiedKey : ''
      const isDone = store.verification === null && store.verifiedKey === verifiedKey
      return isDone ? null : { ...store, verification: null, verifiedKey }
    }
    const sinceMs = Math.floor(env.clock.wallMs())
    const verification = store.verification ?? { ...NO_PASS, sinceMs, checkedKey: '', lost: [], loss: '' }
    const key = newestBackupKey(store)
    const isDue =
      verification.checkingKey === '' && ![verification.checkedKey, this.#lostKey, ''].includes(key)
    return isDue ? { ...store, verification: { ...verification, checkingKey: key } } : null
  }

  async #runPass(backup: Checkpoint, progress: Verification): Promise<void> {
    const { context, store, isResponsible } = this.#dependencies
    const { clock, log } = context.env
    const { key, id, isPartial } = backup.name
    let savedAtMs = clock.monoMs()
    const admit = async (bytes: number): Promise<void> => {
      if (clock.monoMs() - savedAtMs >= SAVE_INTERVAL_MS) {
        savedAtMs = clock.monoMs()
        await this.#save(key, pass.progress)
      }
      const delayMs = bytes === 0 ? 0 : this.#rateLimiter.reserve(bytes)
      if (delayMs > 0) await pause(context, delayMs)
      if (!isResponsible() || context.cluster.image.remoteStore!.verification?.checkingKey !== key)
        throw new BackupError('another broker has taken over')
    }
    const options = {
      ...context.config.remote.verification,
      store,
      backup,
      base: this.#checked,
      progress,
      admit,
    }
    const pass: VerificationPass = new VerificationPass(options)
    try {
      await pass.run()
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      await this.#save(key, pass.progress)
      await this.#maybeAbandon(key, pass)
      throw error
    }
    const { lost, loss } = pass.progress
    const isVerified = lost.length === 0 && !isPartial
    await this.#save(key, { lost, loss, ...NO_PASS, checkedKey: key }, isVerified)
    if (lost.length > 0)
      log.error({ backup: id, partitions: lost.length, reason: loss }, 'a backup has lost objects')
  }

  /**
   * Ends a pass that keeps failing at an object that the newest backup doesn't need. Otherwise one unreadable object would stop
   * verification for ever, even after it was replaced.
   * @param pass null if the backup's own object is unreadable
   */
  async #maybeAbandon(key: string, pass: VerificationPass | null): Promise<void> {
    const { context, store } = this.#dependencies
    const newestKey = newestBackupKey(context.cluster.image.remoteStore!)
    if (newestKey === key || context.env.clock.monoMs() - this.#failingSinceMs < FAILURE_GRACE_MS) return
    const newest = await readBackupIfIntact(store, newestKey)
    if (newest !== null && (pass === null || (await pass.hasFailedOutside(newest))))
      await this.#update(key, NO_PASS)
  }

  async #save(
    key: string,
    changes: VerificationPass['progress'] & Partial<Verification>,
    isVerified = false,
  ): Promise<void> {
    const { context, store, state, onLoss } = this.#dependencies
    const known = context.cluster.image.remoteStore!.verification
    const ids = new Set(known?.lost.map(({ topicId, partition }) => `${topicId}/${partition}`))
    const hasNewLoss = changes.lost.some(({ topicId, partition }) => !ids.has(`${topicId}/${partition}`))
    const hasAdvanced = changes.partitions !== known?.partitions || changes.offset !== known.offset
    // An operator, or a cluster that has taken this one over, may have deleted the backup.
    if ((hasNewLoss || isVerified) && !(await objectExists(store, key)))
      throw new BackupError(`${key} is missing`)
    await this.#update(key, { ...changes, loss: changes.loss.slice(0, PROBLEM_LENGTH_MAX) }, isVerified)
    if (hasNewLoss) onLoss()
    if (!hasAdvanced && changes.checkedKey === undefined) return
    this.#failingSinceMs = Infinity
    await state.setTaskProblem(TASK, null)
  }

  /** Does nothing if the pass is no longer the cluster's. */
  #update(key: string, changes: Partial<Verification>, isVerified = false): Promise<void> {
    return this.#dependencies.state.changeStore((present) => {
      if (present?.verification?.checkingKey !== key) return null
      const verifiedKey = isVerified ? key : present.verifiedKey
      return { ...present, verifiedKey, verification: { ...present.verification, ...changes } }
    })
  }

  async #reportFailure(error: BackupError | ObjectStoreError): Promise<void> {
    const { context, state } = this.#dependencies
    const nowMs = context.env.clock.monoMs()
    this.#failingSinceMs = Math.min(this.#failingSinceMs, nowMs)
    if (nowMs - this.#failingSinceMs < FAILURE_GRACE_MS) return
    context.env.log.error({ reason: error.message }, 'the verification of a backup failed')
    await state.setTaskProblem(TASK, error.message).catch((reason: unknown) => {
      // The problem is logged, and the next failure publishes it again.
      if (!(reason instanceof BackupError)) throw reason
    })
  }
}
