/** Signals the leader of a replicated partition under a steady load, and measures how long writes pause. */
import { setTimeout as delay } from 'node:timers/promises'
import { Admin, type ClientOptions } from '@millrace/client'
import { Cluster } from '../rig/cluster.ts'
import { installedMain } from '../rig/installed-main.ts'
import type { SteadySender } from './steady-sender.ts'

export const TOPIC = 'failover'

export interface FailoverTarget extends AsyncDisposable {
  readonly name: string
  readonly client: ClientOptions
  /** How long SIGSTOP lasts. The leader must have lost its session by then. */
  readonly pauseMs: number
  pidOf(id: number): number
  /** Resolves when the process is gone. */
  stop(id: number): Promise<void>
  /** Starts a node that is down. */
  revive(id: number): Promise<void>
}

/** @param commit default: this checkout */
export async function millraceTarget(commit?: string): Promise<FailoverTarget> {
  const cluster = await Cluster.start({ main: installedMain(commit) })
  return {
    name: 'Millrace, 3 controllers + 3 brokers',
    client: { bootstrap: cluster.bootstrap },
    pauseMs: 5000,
    pidOf: (id) => cluster.node(id).pid,
    stop: async (id) => void (await cluster.node(id).stop()),
    revive: (id) => cluster.node(id).spawn(),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

/** @returns an admin for each broker, which `clients` closes */
export async function createFailoverTopic(
  target: FailoverTarget,
  clients: AsyncDisposableStack,
): Promise<Admin[]> {
  const admins = String(target.client.bootstrap)
    .split(',')
    .map((bootstrap) =>
      clients.use(new Admin({ ...target.client, bootstrap, retryBackoffMs: 10, retryBackoffMaxMs: 50 })),
    )
  const configs = { 'min.insync.replicas': '2' }
  await admins[0]!.createTopics([{ name: TOPIC, partitions: 1, replicationFactor: 3, configs }])
  await allInSync(admins)
  return admins
}

/** What all brokers say, for one that was paused still tells of the time before. */
export async function allInSync(
  admins: readonly Admin[],
): Promise<{ leader: number; replicas: readonly number[] }> {
  for (;;) {
    const answers = await Promise.all(admins.map((admin) => partitionOf(admin)))
    const [{ leader, leaderEpoch, replicas }] = answers as [Partition]
    const isAgreed = answers.every((answer) => answer.leaderEpoch === leaderEpoch)
    const isInSync = answers.every(({ isr }) => isr.length === replicas.length)
    if (leader >= 0 && isAgreed && isInSync) return { leader, replicas }
    await delay(20)
  }
}

type Partition = Awaited<ReturnType<typeof partitionOf>>

async function partitionOf(admin: Admin) {
  const [topic] = await admin.describeTopics([TOPIC])
  return topic!.partitions[0]!
}

/** @returns for each round, how long after the signal a record that was sent after it was acknowledged */
export async function signalLeaders(
  target: FailoverTarget,
  admins: readonly Admin[],
  sender: SteadySender,
  rounds: number,
  signal: NodeJS.Signals,
): Promise<number[]> {
  const pausesMs: number[] = []
  for (let round = 0; round < rounds; round++) {
    const { leader } = await allInSync(admins)
    await sender.nextAcknowledged()
    process.kill(target.pidOf(leader), signal)
    const signalledMs = performance.now()
    await sender.nextAcknowledged()
    pausesMs.push(performance.now() - signalledMs)
    if (signal === 'SIGSTOP') {
      await delay(Math.max(0, signalledMs + target.pauseMs - performance.now()))
      process.kill(target.pidOf(leader), 'SIGCONT')
    } else {
      await target.stop(leader)
      await target.revive(leader)
    }
  }
  return pausesMs
}
