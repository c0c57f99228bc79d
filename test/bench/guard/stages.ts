/** What the guard measures: the loads behind the README's table, in short turns, and the start, memory and clients. */
import { setTimeout as delay } from 'node:timers/promises'
import { freePort } from '../../rig/free-port.ts'
import { compiledCheckout } from '../../rig/installed-main.ts'
import { compiled, millrace, usageOf } from '../../rig/system.ts'
import { Backlog } from '../backlog.ts'
import { type Broker, BROKER_PARTITIONS, firstAcknowledgedMs, measureBroker } from '../broker-load.ts'
import { PARTITIONS } from '../client-loads.ts'
import { runClient } from '../client-process.ts'
import { type ClusterLoad, paced, unpaced } from '../cluster-loads.ts'
import { newTopic, settled, type Target } from '../cluster-target.ts'
import { allInSync, createFailoverTopic, millraceTarget, signalLeaders, TOPIC } from '../leader-failure.ts'
import type { Figures } from '../samples.ts'
import { NativeSender } from '../steady-sender.ts'
import type { Plant, Side } from './side.ts'

/** A load that is ready to run on one side. */
export interface Turns {
  /** Runs on both sides before a round, so that its two turns are close together. */
  setUp?(): Promise<void>
  take(): Promise<Figures>
  /** How long `take` would wait before it measures. */
  waitMs?(): number
}

export interface GuardLoad {
  readonly name: string
  readonly settings: string
  /** Maps the name of each judged figure to its column in `Figures`. `RATE` should be high, and all others low. */
  readonly figures: Readonly<Record<string, string>>
  /** Rounds that are not counted. */
  readonly warmUpRounds: number
  /** Multiplies the least number of rounds, for a load with very short turns. Default: 1 */
  readonly roundsFactor?: number
  /** What one turn adds to the page cache, if that is much. */
  readonly writtenBytes?: number
  /** The planted slowdown that reaches it. */
  readonly plant?: Plant
  prepare(side: Side): Promise<Turns>
}

/** Loads that take turns on the same servers. */
export interface Stage {
  /** Its part of the guard's time. What it leaves goes to the later stages. */
  readonly timeShare: number
  readonly loads: readonly GuardLoad[]
}

export const RATE = 'MB/s'
const BROKER_FIGURES = { [RATE]: RATE, 'CPU s/GB': 'with system' }
const BYTES = 1024
/** A machine's speed changes within seconds, so many short pairs of turns say more than a few long ones. */
const TURN_RECORDS = 64_000
const REPLICATED_RECORDS = 40_000
const TURNS_PER_TOPIC = 4
/** So many rounds can follow each other before the first topic must be old enough again. */
const BACKLOG_TOPICS = 10

let topicCount = 0

const brokerOf = ({ pids, client, brokerData }: Target): Broker => ({
  pid: pids[0]!,
  data: brokerData![0]!,
  bootstrap: client.bootstrap,
})
const lightLoad = () => ({ client: compiled('light'), records: TURN_RECORDS, bytes: BYTES })

/** Creating a topic takes longer than a turn, but one topic for all turns would fill the page cache. */
function turnsOnTopic(
  side: Side,
  target: Target,
  partitions: number,
  measure: (topic: string) => Promise<Figures>,
): Turns {
  let [turns, name] = [0, '']
  let topic: AsyncDisposable | undefined
  side.resources.defer(async () => await topic?.[Symbol.asyncDispose]())
  return {
    async setUp() {
      if (turns++ % TURNS_PER_TOPIC !== 0) return
      await topic?.[Symbol.asyncDispose]()
      name = `writes-${topicCount++}`
      topic = await newTopic(target, name, partitions)
      await settled(target)
    },
    take: () => measure(name),
  }
}

const backlogReads: GuardLoad = {
  name: 'backlog reads',
  settings: 'one broker, light client, 1 KB, cached records that nobody has used recently',
  figures: BROKER_FIGURES,
  warmUpRounds: 4,
  roundsFactor: 4,
  plant: 'broker',
  async prepare(side) {
    const target = await side.broker()
    const createTopic = async (name: string, partitions: number) =>
      side.resources.use(await newTopic(target, name, partitions))
    const backlog = await Backlog.write({ ...brokerOf(target), createTopic }, BACKLOG_TOPICS, lightLoad())
    return { take: () => backlog.readFirst(), waitMs: () => backlog.waitMs }
  },
}

const brokerWrites: GuardLoad = {
  name: 'broker writes',
  settings: 'one broker, light client, 1 KB, acks=1, no flush',
  figures: BROKER_FIGURES,
  warmUpRounds: 4,
  roundsFactor: 3,
  writtenBytes: TURN_RECORDS * BYTES,
  plant: 'broker',
  async prepare(side) {
    const target = await side.broker()
    return turnsOnTopic(side, target, BROKER_PARTITIONS, (topic) =>
      measureBroker(brokerOf(target), 'produce', { ...lightLoad(), topic }),
    )
  },
}

const freshBroker: GuardLoad = {
  name: 'fresh broker',
  settings: 'from the start to the first acknowledgement, a second at rest, then 100 MB written and read',
  figures: { 'start ms': 'start', 'idle memory MB': 'idle', 'peak memory MB': 'peak' },
  warmUpRounds: 1,
  prepare: ({ build }) =>
    Promise.resolve({
      async take() {
        const http = `http.listeners=127.0.0.1:${await freePort()}`
        await using started = new AsyncDisposableStack()
        const running = started.adopt(await millrace('os', [http], build.commit).start(), (each) =>
          each.stop(),
        )
        const start = await firstAcknowledgedMs(running)
        await delay(1000)
        const idle = usageOf(running.pid).rssMb
        const target = { client: { bootstrap: running.bootstrap }, brokerPids: [running.pid] }
        const load = { ...lightLoad(), topic: 'peak', records: 100_000 }
        started.use(await newTopic(target, load.topic, BROKER_PARTITIONS))
        for (const direction of ['produce', 'consume'] as const) await measureBroker(running, direction, load)
        return { start, idle, peak: usageOf(running.pid).peakMb }
      },
    }),
}

const ownClients: GuardLoad = {
  name: 'our clients',
  settings: 'one broker, 100 B, acks=1; `send` writes a topic, and a loop over messages reads it',
  figures: { 'producer CPU µs/record': 'producer', 'consumer CPU µs/record': 'consumer' },
  warmUpRounds: 0,
  plant: 'clients',
  async prepare(side) {
    const target = await side.broker()
    const checkout = compiledCheckout(side.build.commit)
    return {
      async take() {
        const topic = `clients-${topicCount++}`
        await using made = new AsyncDisposableStack()
        made.use(await newTopic(target, topic, PARTITIONS))
        const load = { checkout, bootstrap: target.client.bootstrap, topic, records: 400_000, bytes: 100 }
        const costOf = async (client: string): Promise<number> =>
          (1e6 * (await runClient(client, load, side.preloadsOf('clients'))).clientCpuSeconds) / load.records
        return {
          producer: await costOf('produce millrace send'),
          consumer: await costOf('consume millrace messages'),
        }
      },
    }
  },
}

const killedLeader: GuardLoad = {
  name: 'killed leader',
  settings: 'RF 3, acks=all, default flush; from SIGKILL to the next acknowledgement',
  figures: { 'pause ms': 'pause' },
  warmUpRounds: 0,
  async prepare({ build, resources }) {
    const target = resources.use(await millraceTarget(build.commit))
    const admins = await createFailoverTopic(target, resources)
    return {
      async take() {
        await using stack = new AsyncDisposableStack()
        const sender = stack.adopt(new NativeSender(target.client, TOPIC), (each) => each.stop())
        const [pause] = await signalLeaders(target, admins, sender, 1, 'SIGKILL')
        // The broker's restart must not overlap with the other side's turn.
        await allInSync(admins)
        return { pause: pause! }
      },
    }
  },
}

function replicated(
  name: string,
  load: ClusterLoad,
  partitions: number,
  figures: GuardLoad['figures'],
): GuardLoad {
  return {
    name,
    settings: `RF 3, acks=all, default flush, librdkafka, 1 KB, linger 5 ms, ${partitions} partitions`,
    figures,
    warmUpRounds: 4,
    roundsFactor: 2,
    plant: 'cluster',
    async prepare(side) {
      const target = await side.cluster()
      return turnsOnTopic(side, target, partitions, (topic) => load.measure({ target, topic, partitions }))
    },
  }
}

function replicatedWrites(partitions: number): GuardLoad {
  const figures = { [RATE]: RATE, 'CPU s/GB': 'nodes CPU s/GB' }
  const name = `replicated writes, ${partitions} partitions`
  const load = unpaced('librdkafka', BYTES, REPLICATED_RECORDS)
  return { ...replicated(name, load, partitions, figures), writtenBytes: 3 * REPLICATED_RECORDS * BYTES }
}

const pacedWrites = replicated('replicated writes, 1000 records/s', paced(1000, 0.7), 3, {
  'CPU cores': 'nodes cores',
  'median latency ms': 'acknowledged p50 ms',
})

/** The backlog is written first, and grows old while the other loads of its stage run. */
export const STAGES: readonly Stage[] = [
  { timeShare: 0.12, loads: [killedLeader] },
  { timeShare: 0.4, loads: [backlogReads, brokerWrites, freshBroker, ownClients] },
  { timeShare: 0.48, loads: [replicatedWrites(3), replicatedWrites(48), pacedWrites] },
]
