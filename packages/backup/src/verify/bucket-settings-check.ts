/** Periodically reports the bucket's settings that lose data or make it grow without limit. Each warning is logged once. */
import { type BucketWarning, ObjectStoreError } from '@millrace/base'
import { pause } from '@millrace/partition'
import { BackupError } from '../core/backup-error.ts'
import type { BackupDependencies } from '../store/backup-dependencies.ts'

interface SettingsCheckDependencies extends BackupDependencies {
  /** Whether this broker maintains the remote store at present. */
  readonly isResponsible: () => boolean
}

const TASK = 'bucket settings'
const TICK_MS = 1000
const INTERVAL_MS = 5 * 60_000

export async function runSettingsCheckLoop(dependencies: SettingsCheckDependencies): Promise<void> {
  const { context, state, store, isResponsible } = dependencies
  const { env, config, cluster } = context
  // Without a bucket, the loop still clears the problem of an earlier one.
  if (store.checkSettings === undefined && config.remote.bucket !== null) return
  // Both are forgotten while another broker is responsible, because its results are newer.
  let checked: { atMs: number; hadUploaded: boolean } | null = null
  let warnings: readonly BucketWarning[] | null = null
  for (;;) {
    await pause(context, TICK_MS)
    if (!isResponsible()) {
      checked = warnings = null
      continue
    }
    // The response to an upload reveals some settings, so check again after the cluster's first backup.
    const hasUploaded = (cluster.image.remoteStore?.backupKey ?? '') !== ''
    const nowMs = env.clock.monoMs()
    try {
      if (checked === null || nowMs - checked.atMs >= INTERVAL_MS || hasUploaded !== checked.hadUploaded) {
        checked = { atMs: nowMs, hadUploaded: hasUploaded }
        const found = (config.remote.checksBucketSettings ? await store.checkSettings?.() : null) ?? []
        const logged = new Set(warnings?.map(({ message }) => message))
        for (const { message } of found) if (!logged.has(message)) env.log.warn({}, message)
        warnings = found
      }
      if (warnings === null) continue
      const problems = warnings.filter(({ isCertain }) => isCertain).map(({ message }) => message)
      await state.setTaskProblem(TASK, problems.length === 0 ? null : problems.join('. Also, '))
    } catch (error) {
      // The backups report an unreachable bucket or controller. The last result stands until the next check.
      if (!(error instanceof BackupError || error instanceof ObjectStoreError)) throw error
    }
  }
}
