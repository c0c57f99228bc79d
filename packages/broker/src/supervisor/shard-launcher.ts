/** Starts shards, either on this thread or on worker threads. */
import type { ShardControl } from '../shard/shard-control.ts'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ShardStartOptions } from '../context/shard-start.ts'

export interface LaunchedShard extends ShardControl {
  /** Ends the shard at once, because it failed to start or to apply metadata. */
  kill(): Promise<void>
}

export interface ShardLauncher<L extends LaunchedShard = LaunchedShard> {
  /** @param onDeath runs once when the shard has ended without being told to */
  launch(start: ShardStartOptions, supervisor: SupervisorCalls, onDeath: (reason: Error) => void): L
  connect(a: L, b: L): void
}
