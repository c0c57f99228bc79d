/**
 * Runs a shard on a thread of its own, real or simulated, and connects it to its supervisor. Every method of `ShardControl`
 * and `SupervisorCalls` crosses the port without being listed here.
 */
import type { Env, Timers } from '@millrace/base'
import { FlushMonitor, withSpaceReserve } from '@millrace/storage'
import type { ShardStartOptions } from '../context/shard-start.ts'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import { forwardCalls } from '../thread/forward-calls.ts'
import type { Port } from '../thread/port.ts'
import { nullIfPortClosed, RpcChannel } from '../thread/rpc-channel.ts'
import type { ShardControl, ShardThreadCalls } from './shard-control.ts'
import { Shard } from './shard.ts'

/** What differs between the kinds of thread. */
interface ShardHost<Supervisor, PeerPort> {
  readonly timers: Timers
  createEnv(supervisor: Supervisor): Env
  /** Opens the channel to another shard that `connectPeer` has handed over. */
  openPeerPort(port: PeerPort): Port
  /** The calls to which this kind of thread adds something. */
  ownCalls?(shard: ShardControl, env: Env): Partial<ShardControl>
}

export function serveShard<Supervisor extends SupervisorCalls, PeerPort>(
  host: ShardHost<Supervisor, PeerPort>,
  port: Port,
  start: ShardStartOptions,
): void {
  // The channel can be created before the shard, because the first call arrives in a later turn.
  const channel = new RpcChannel<SupervisorCalls, ShardThreadCalls<PeerPort>>(
    port,
    host.timers,
    forwardCalls<ShardThreadCalls<PeerPort>>(
      { call: (name: keyof ShardControl, argument) => control[name](argument) },
      {
        connectPeer: (peer) => shard.connectPeer(peer.shard, host.openPeerPort(peer.port)),
        flushProgress: async () => flushes.progress,
        checkHealth: async (verdict) => ({
          ...(await control.checkHealth(verdict)),
          flushes: flushes.sample(),
        }),
      },
    ),
  )
  const supervisor = forwardCalls<Supervisor>(channel)
  const env = host.createEnv(supervisor)
  const { dataDirectory } = start.config
  const disk = withSpaceReserve(env.disk, dataDirectory, (bytes) => {
    void supervisor.writeRefused(bytes).catch(nullIfPortClosed)
  })
  const flushes = new FlushMonitor({ ...env, disk }, dataDirectory)
  const shard = new Shard({ ...env, disk: flushes.disk }, start, supervisor)
  const control = forwardCalls<ShardControl>(
    { call: (name: keyof ShardControl, argument) => shard[name](argument) },
    host.ownCalls?.(shard, env),
  )
}
