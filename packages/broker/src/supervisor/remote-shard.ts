/**
 * A shard on a thread of its own, real or simulated, as the supervisor sees it.
 *
 * Must not know: what a shard does, what kind of thread it has.
 * Invariant: unless `close` or `kill` was called, `onDeath` runs once, after the thread has really ended. Its files are closed by
 * then, so its partitions may be opened elsewhere.
 */
import { NetError } from '@millrace/base'
import type { ShardControl } from '../shard/shard-control.ts'
import { forwardCalls } from '../thread/forward-calls.ts'
import { RemoteError, type RpcChannel } from '../thread/rpc-channel.ts'
import type { LaunchedShard } from './shard-launcher.ts'

interface ShardThread {
  readonly calls: Pick<RpcChannel<ShardControl, object>, 'call' | 'close'>
  /** Resolves with the reason when the thread has ended. */
  readonly ended: Promise<Error>
  terminate(): void
}

export function remoteShard(thread: ShardThread, onDeath: (reason: Error) => void): LaunchedShard {
  const { calls } = thread
  let isEnding = false
  const ended = thread.ended.then((reason) => {
    calls.close()
    if (!isEnding) onDeath(reason)
  })
  const kill = (): Promise<void> => {
    isEnding = true
    // A thread does not end while it is in a file call, so no caller may wait for that.
    calls.close()
    thread.terminate()
    return ended
  }
  return forwardCalls<LaunchedShard>(calls, {
    kill,
    listen: (options) => calls.call('listen', options).catch(restoreNetError),
    close() {
      isEnding = true
      return calls.call('close', undefined)
    },
  })
}

/** Users recognize a failed bind by its error code, such as EADDRINUSE. */
function restoreNetError(error: unknown): never {
  if (error instanceof RemoteError && error.code !== undefined)
    throw new NetError(error.code, error.message, error.endpoint)
  throw error
}
