/**
 * Publishes the lasting failures of each shard's requests to the bucket as task problems. A shard clears its own problem, and the
 * maintenance broker clears those of brokers that are down.
 */
import { isAvailable, type MetadataImage } from '@millrace/metadata'
import type { RemoteStore } from '@millrace/protocol'
import { pause, type WatchedStore } from '@millrace/tiering'
import type { BackupContext } from '../backup-host.ts'
import { BackupError, PROBLEM_LENGTH_MAX } from '../core/backup-error.ts'
import type { RemoteState } from './remote-state.ts'

const INTERVAL_MS = 5000
/** An outage gives every shard of every broker the same problem, and each change rewrites them all. */
const PROBLEMS_MAX = 8
const TASK = /^broker (\d+) shard (\d+)$/

export async function publishRequestProblems(
  context: BackupContext,
  state: RemoteState,
  watched: WatchedStore,
): Promise<void> {
  const { config, start, cluster } = context
  const task = `broker ${config.nodeId} shard ${start.shard}`
  const isRemovedShard = (other: string): boolean => {
    const [, broker, shard] = TASK.exec(other) ?? []
    return Number(broker) === config.nodeId && Number(shard) >= Math.max(1, config.shards)
  }
  for (;;) {
    await pause(context, INTERVAL_MS)
    if (context.isDraining || !isLive(cluster.image, config.nodeId)) continue
    const message = watched.problem?.slice(0, PROBLEM_LENGTH_MAX)
    await state
      .changeStore((store) => {
        if (store === null) return null
        const known = store.taskProblems
        // A new message is not published, because it may differ only in the object that it names.
        const isNew = message !== undefined && !known.some((one) => one.task === task)
        if (isNew && known.length < PROBLEMS_MAX)
          return { ...store, taskProblems: [...known, { task, message }] }
        return withoutProblems(
          store,
          (other) => isRemovedShard(other) || (other === task && message === undefined),
        )
      })
      .catch((error: unknown) => {
        // The controller is unavailable. The next turn tries again.
        if (!(error instanceof BackupError)) throw error
      })
  }
}

export function isOfAbsentBroker(image: MetadataImage, task: string): boolean {
  const [, broker] = TASK.exec(task) ?? []
  return broker !== undefined && !isLive(image, Number(broker))
}

/** @returns null if no problem has ended */
export function withoutProblems(store: RemoteStore, hasEnded: (task: string) => boolean): RemoteStore | null {
  const taskProblems = store.taskProblems.filter(({ task }) => !hasEnded(task))
  return taskProblems.length === store.taskProblems.length ? null : { ...store, taskProblems }
}

function isLive({ brokers }: MetadataImage, nodeId: number): boolean {
  return [...brokers.values()].some((broker) => broker.id === nodeId && isAvailable(broker))
}
