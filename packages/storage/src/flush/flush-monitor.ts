/**
 * Measures the syncs of one thread, so that a slow or hung disk can be told from a healthy one.
 *
 * Owns: the pending syncs, the probe. Must not know: other nodes, what counts as too slow.
 * A long queue is not a hang, so a sync counts as stalled only from the time at which it became the oldest. The sync of
 * a large write is not measured at all, because a healthy disk may need many seconds for it.
 */
import type { Disk, Env, FileId } from '@millrace/base'
import { catchDiskError } from '../files/disk-step.ts'

export interface FlushSample {
  /** The mean time that the disk took for the latest syncs, without their waits for a thread. */
  readonly latencyMs: number
  /** How long the oldest pending fsync has been at the head of the queue; 0 if none is pending. */
  readonly stalledMs: number
  /** The time since the last sync ended; 0 while one is pending, and Infinity before the first. */
  readonly idleMs: number
}

type SyncDone = Parameters<Disk['sync']>[1]

const MEASURED_BYTES_MAX = 32 * 1024 * 1024
/** The sync of a large write may be this slow without counting as hung. Other syncs share the disk with it. */
const BYTES_PER_SECOND_MIN = 16 * 1024 * 1024
/** The time window over which fsync latency is averaged. */
const WINDOW_MS = 500
const PROBE_FILE = '.flush-probe'

export class FlushMonitor {
  /** An instrumented wrapper of `env.disk`. Only fsyncs that go through this wrapper are measured. */
  readonly disk: Disk
  readonly #env: Pick<Env, 'clock' | 'log'>
  readonly #unmeasured: Disk
  readonly #directory: string
  /** Oldest first. */
  readonly #pending: { readonly startedAtMs: number }[] = []
  readonly #unsyncedBytes = new Map<FileId, number>()
  /** The pending syncs of large writes, oldest first. */
  readonly #large = new Set<{ readonly allowedMs: number }>()
  /** When the last of those ended, or the first of them began. */
  #largeSinceMs = 0
  /** How many syncs have ended, of any size, except probes. */
  #syncCount = 0
  #oldestSinceMs = 0
  #endedAtMs = -Infinity
  #window = { startMs: -Infinity, totalMs: 0, count: 0 }

  /** @param env `env.disk` must be a plain object, not a class instance, because its methods are copied by spreading */
  constructor(env: Pick<Env, 'clock' | 'disk' | 'log'>, directory: string) {
    const { disk } = env
    const unsynced = this.#unsyncedBytes
    this.#env = env
    this.#directory = directory
    const counted =
      (done: SyncDone): SyncDone =>
      (error) => {
        this.#syncCount++
        done(error)
      }
    this.#unmeasured = disk
    this.disk = {
      ...disk,
      pwritev(file, chunks, position) {
        const written = disk.pwritev(file, chunks, position)
        unsynced.set(file, (unsynced.get(file) ?? 0) + written)
        return written
      },
      close(file) {
        unsynced.delete(file)
        disk.close(file)
      },
      sync: (file, done) => {
        const bytes = unsynced.get(file) ?? 0
        if (bytes > 0) unsynced.set(file, 0)
        if (bytes > MEASURED_BYTES_MAX) this.#syncLarge(file, bytes, counted(done))
        else this.#timeSync((end) => disk.sync(file, end), counted(done))
      },
      syncDir: (path, done) => this.#timeSync((end) => disk.syncDir(path, end), counted(done)),
    }
  }

  /** A number that changes when a sync ends, and also while the sync of a large write takes no longer than on a slow disk. */
  get progress(): number {
    const [oldest] = this.#large
    return this.#syncCount + Math.min(oldest?.allowedMs ?? 0, this.#env.clock.monoMs() - this.#largeSinceMs)
  }

  sample(): FlushSample {
    const nowMs = this.#env.clock.monoMs()
    const { totalMs, count } = this.#window
    const latencyMs = totalMs / Math.max(1, count)
    return this.#pending.length === 0
      ? { latencyMs, stalledMs: 0, idleMs: nowMs - this.#endedAtMs }
      : { latencyMs, stalledMs: nowMs - this.#oldestSinceMs, idleMs: 0 }
  }

  /** Measures an idle disk by syncing a temporary file. Skipped if a sync is pending or ended in the last `idleMsMin`. */
  maybeProbe(idleMsMin: number): void {
    if (this.#pending.length > 0 || this.sample().idleMs < idleMsMin) return
    const disk = this.#unmeasured
    const path = `${this.#directory}/${PROBE_FILE}`
    // Probe errors are only logged. Partition logs will hit the same disk errors and handle them.
    const report: SyncDone = (error) => {
      if (error !== null) this.#env.log.debug({ error }, 'the disk could not be probed')
    }
    const probe = (): void => {
      const file = disk.open(path, 'create')
      try {
        disk.unlink(path)
        disk.pwritev(file, [new Uint8Array(1)], 0)
        this.#timeSync((end) => disk.sync(file, end), report)
      } finally {
        disk.close(file)
      }
    }
    report(catchDiskError(probe))
  }

  #syncLarge(file: FileId, bytes: number, done: SyncDone): void {
    const { clock } = this.#env
    const sync = { allowedMs: (1000 * bytes) / BYTES_PER_SECOND_MIN }
    this.#unmeasured.sync(file, (error) => {
      this.#large.delete(sync)
      this.#largeSinceMs = clock.monoMs()
      done(error)
    })
    if (this.#large.size === 0) this.#largeSinceMs = clock.monoMs()
    this.#large.add(sync)
  }

  #timeSync(start: (end: SyncDone) => void, done: SyncDone): void {
    const { clock } = this.#env
    const sync = { startedAtMs: clock.monoMs() }
    start((error, tookMs) => {
      const nowMs = clock.monoMs()
      const at = this.#pending.indexOf(sync)
      if (at === 0) this.#oldestSinceMs = nowMs
      if (at >= 0) this.#pending.splice(at, 1)
      this.#endedAtMs = nowMs
      if (nowMs - this.#window.startMs > WINDOW_MS) this.#window = { startMs: nowMs, totalMs: 0, count: 0 }
      this.#window.totalMs += tookMs ?? nowMs - sync.startedAtMs
      this.#window.count += 1
      done(error)
    })
    // Register the sync only now, because `start` may throw.
    if (this.#pending.length === 0) this.#oldestSinceMs = sync.startedAtMs
    this.#pending.push(sync)
  }
}
