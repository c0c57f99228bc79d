/** Starts shards, either on this thread or on worker threads. */
import type { ShardControl } from '../shard/shard-control.ts'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ShardStartOptions } from '../context/shard-start.ts'

export interface LaunchedShard extends ShardControl {
  /** Ends the shard at once, and rejects its pending calls. Resolves when its thread has ended. Call it after `close` too. */
  kill(): Promise<void>
  /** The `FlushMonitor.progress` of the shard's thread. Absent for a shard on the supervisor's thread. */
  readonly flushProgress?: () => Promise<number>
}

export interface ShardLauncher<L extends LaunchedShard = LaunchedShard> {
  /** @param onDeath runs once when the shard has ended without being told to */
  launch(start: ShardStartOptions, supervisor: SupervisorCalls, onDeath: (reason: Error) => void): L
  connect(a: L, b: L): void
}
