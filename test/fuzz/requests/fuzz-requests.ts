/** One seed of the request fuzzer: an extreme request for every API, on each wire and each kind of port, and the verdict on each. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { messageOf, seededRng } from '@millrace/base'
import { type ApiName, apiNames, isServedOn, NATIVE_PREAMBLE } from '@millrace/protocol'
import { RawConnection } from '../../rig/raw-connection.ts'
import { type Aim, extremeRequest, type Sessions } from './extreme-request.ts'
import { openSessions } from './open-session.ts'
import { createRealThings, type RealThings } from './real-things.ts'
import { planShareFlood, ShareFlooder } from './share-flood.ts'
import { openShareSession } from './share-requests.ts'
import { type Cost, HEAP_MIB, Target, TargetDeath } from './target.ts'
import { awaitTimeouts, beginTransactions, planFlood } from './transaction-flood.ts'

export interface FuzzOptions {
  /** The APIs to try. A request is the same with and without it. */
  readonly only?: RegExp
  /** For all lists of one request together. */
  readonly entriesMax: number
  /** The heap of the nodes' process. */
  readonly heapMib?: number
  /** About how many markers the transactions before the first request need. Default 0: there are none. */
  readonly markersMax?: number
  /** About how many share-partitions or share sessions are created on separate nodes first. Default 0: none. */
  readonly sharesMax?: number
  /** Hears what each request cost. */
  readonly trace?: ((line: string) => void) | undefined
}

export interface SeedResult {
  readonly requests: number
  readonly answered: number
  readonly longestPauseMs: number
  /** Each says what was sent, what came of it, and the command that replays it. */
  readonly findings: readonly string[]
}

const PAUSE_MS_MAX = 1000
const COST_FACTOR = 50
const COST_BYTES_FREE = 16e6
/** An unregistered broker finds out by its next heartbeat, and loads its groups again. Later requests must not be charged for that. */
const HEARTBEAT_WAIT_MS = 700
/** These change the topic or the group, so later requests get new ones. */
const RUINING: readonly ApiName[] = [
  'JoinGroup',
  'LeaveGroup',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'AlterShareGroupOffsets',
  'DeleteShareGroupOffsets',
  'DeleteTopics',
  'DeleteRecords',
  'AlterPartitionReassignments',
]
/** Nodes trust each other, so these may rightly take the cluster out of service. They come last. */
const OF_NODES = /Raft|Vote|QuorumEpoch|Broker|^AlterPartition$/

const SESSIONS: Partial<Record<ApiName, readonly NonNullable<Aim['session']>[]>> = {
  Fetch: ['full', 'incremental'],
  ShareFetch: ['share'],
  ShareAcknowledge: ['share'],
}

const AIMS: readonly Aim[] = apiNames
  .toSorted((a, b) => Number(OF_NODES.test(a)) - Number(OF_NODES.test(b)))
  .flatMap((api) => {
    const listeners = (['broker', 'controller'] as const).filter((listener) => isServedOn(listener, api))
    return (listeners.length === 0 ? (['broker'] as const) : listeners).flatMap((listener) =>
      (['kafka', 'native'] as const).flatMap((wire): Aim[] => {
        const sessions = listener === 'broker' ? (SESSIONS[api] ?? []) : []
        return [{ api, listener, wire }, ...sessions.map((session) => ({ api, listener, wire, session }))]
      }),
    )
  })

export async function fuzzRequests(
  seed: number,
  { only = /./, entriesMax, heapMib = HEAP_MIB, markersMax = 0, sharesMax = 0, trace }: FuzzOptions,
): Promise<SeedResult> {
  const result = { requests: 0, answered: 0, longestPauseMs: 0, findings: [] as string[] }
  const aims = AIMS.filter(({ api }) => only.test(api))
  const api = only.source === '.' ? '' : ` --api '${only.source}'`
  const replay = `pnpm fuzz --seed ${seed} --entries ${entriesMax} --heap ${heapMib} --markers ${markersMax} --shares ${sharesMax}${api}`
  const problem = sharesMax === 0 ? null : await floodShares(seed, sharesMax, heapMib, trace)
  if (problem !== null) result.findings.push(`with many share groups: ${problem}. Replay: ${replay}`)
  let needsFlood = markersMax > 0
  // A finding may leave the nodes in any state, so the rest goes to new ones.
  while (aims.length > 0) {
    await using target = new Target(heapMib)
    let things: RealThings
    if (needsFlood) {
      needsFlood = false
      try {
        things = await afterFlood(target, seed, markersMax, trace)
      } catch (error) {
        // Whatever fails here is a finding: a death, a transaction that stays, or a newcomer that is locked out.
        result.findings.push(`after many transactions: ${messageOf(error)}. Replay: ${replay}`)
        continue
      }
    } else things = await createRealThings(await target.ports, 'real')
    const { ports } = things
    for (let aim = aims.shift(); aim !== undefined; aim = aims.shift()) {
      const kind = aim.session === undefined ? '' : ` (${aim.session})`
      const label = `${aim.api}${kind} to the ${aim.listener} on the ${aim.wire} wire`
      const connection = aim.session && (await target.during(RawConnection.open(ports.broker, aim.wire)))
      const sessions = connection && (await target.during(sessionsFor(aim, connection, things)))
      const rng = seededRng(seed).fork(label)
      const { frame, text } = extremeRequest(aim, { ...things, ...sessions }, rng, entriesMax)
      const problems: string[] = []
      result.requests += 1
      try {
        const { cost, answerBytes } = await measure(
          target,
          connection?.detach() ?? ports[aim.listener],
          aim,
          frame,
        )
        const percent = Math.round((100 * cost.bytes) / allowedBytes(aim, frame.length, answerBytes))
        trace?.(
          `${label} (${text}): ${frame.length} bytes in, ${answerBytes} out, ${Math.round(cost.bytes / 1e6)} MB (${percent} % of the limit), ${Math.round(cost.pauseMs)} ms`,
        )
        result.answered += Number(answerBytes > 0)
        result.longestPauseMs = Math.max(result.longestPauseMs, cost.pauseMs)
        problems.push(...judge(aim, cost, frame.length, answerBytes))
      } catch (error) {
        if (!(error instanceof TargetDeath)) throw error
        problems.push(error.message)
      }
      if (problems.length === 0 && RUINING.includes(aim.api))
        things = await createRealThings(ports, `real${result.requests}-`).catch(
          (error: unknown): RealThings => {
            problems.push(`afterwards a new topic and group fail: ${messageOf(error)}`)
            return things
          },
        )
      if (problems.length === 0) continue
      result.findings.push(
        `${label} (${text}; ${frame.length} bytes): ${problems.join('; ')}. Replay: ${replay}`,
      )
      break
    }
  }
  return result
}

async function sessionsFor(aim: Aim, connection: RawConnection, things: RealThings): Promise<Sessions> {
  if (aim.session !== 'share') return { sessionIds: await openSessions(connection, things) }
  return {
    shareSession: await openShareSession(connection, `${things.topic}-${aim.api}-${aim.wire}`, things),
  }
}

/** The nodes must survive the flood, and load its state after a restart. @returns what went wrong; null if nothing did */
async function floodShares(
  seed: number,
  size: number,
  heapMib: number,
  trace: FuzzOptions['trace'],
): Promise<string | null> {
  await using target = new Target(heapMib)
  const rng = seededRng(seed).fork('share-flood')
  const flood = planShareFlood(rng, size)
  try {
    using flooder = new ShareFlooder((await target.ports).broker, flood, rng)
    const topicId = await target.during(flooder.createTopic())
    await target.ask('begin')
    await target.during(flooder.run(topicId))
    const { pauseMs, failures } = await target.ask('end')
    trace?.(
      `share flood ${JSON.stringify(flood)}: ${JSON.stringify(flooder.counts)}, ${Math.round(pauseMs)} ms`,
    )
    if (failures.length > 0) return failures[0]!
    if (pauseMs > PAUSE_MS_MAX) return `a pause of ${Math.round(pauseMs)} ms`
    if (flooder.counts.applied === 0) return 'no acknowledgement was applied'
    await target.restart()
    await target.during(flooder.deleteGroups((await target.ports).broker))
    await target.during(createRealThings(await target.ports, 'real'))
    return null
  } catch (error) {
    // Whatever fails here is a finding: a death, a closed connection, or a newcomer that is locked out.
    return `${JSON.stringify(flood)}: ${messageOf(error)}`
  }
}

/** Many transactions begin, and time out during and after a restart. Then newcomers must still get in. */
async function afterFlood(
  target: Target,
  seed: number,
  markersMax: number,
  trace: FuzzOptions['trace'],
): Promise<RealThings> {
  const flood = planFlood(seededRng(seed).fork('transactions'), markersMax)
  const begun = await target.during(beginTransactions((await target.ports).broker, flood))
  trace?.(`${begun} transactions have begun: ${JSON.stringify(flood)}`)
  if (begun === 0) throw new Error('none of them could begin')
  await target.restart()
  const ports = await target.ports
  await target.during(awaitTimeouts(ports.broker))
  return await target.during(createRealThings(ports, 'real'))
}

/** Waits until the answer has come, or until the nodes are idle without one: a request may wait, or want no answer. */
async function measure(
  target: Target,
  to: Socket | number,
  { api, wire }: Aim,
  frame: Buffer,
): Promise<{ cost: Cost; answerBytes: number }> {
  // An unregistered broker drops its coordinators' state and loads it again. V8 keeps such old garbage while the heap has
  // room, so without full collections the request would be charged the size of all that state.
  await target.ask(api === 'UnregisterBroker' ? 'begin-collecting' : 'begin')
  const socket = typeof to === 'number' ? connect({ port: to, host: '127.0.0.1', noDelay: true }) : to
  const earlierBytes = socket.bytesRead
  try {
    let answerBytes = 0
    const answered = new Promise<void>((resolve) => {
      socket.on('data', (chunk: Buffer) => {
        if (answerBytes === 0) answerBytes = 4 + chunk.readInt32BE(0)
        if (socket.bytesRead - earlierBytes >= answerBytes) resolve()
      })
      // Closing the connection is a way to refuse a request.
      socket.on('error', () => resolve()).on('close', () => resolve())
    })
    if (typeof to === 'number') {
      await Promise.race([once(socket, 'ready').then(undefined, () => answered), answered])
      if (wire === 'native') socket.write(NATIVE_PREAMBLE)
    }
    const written = new Promise((resolve) => socket.write(frame, resolve))
    await Promise.race([answered, target.ask('rest')])
    await Promise.race([answered, written])
    if (api === 'UnregisterBroker') await delay(HEARTBEAT_WAIT_MS).then(() => target.ask('rest'))
    return { cost: await target.ask('end'), answerBytes }
  } finally {
    socket.destroy()
  }
}

function allowedBytes({ api }: Aim, requestBytes: number, answerBytes: number): number {
  const fetchedBytes = ['Fetch', 'FetchSnapshot', 'ShareFetch'].includes(api) ? answerBytes : 0
  return COST_FACTOR * requestBytes + COST_BYTES_FREE + fetchedBytes
}

function judge(
  aim: Aim,
  { pauseMs, bytes, failures }: Cost,
  requestBytes: number,
  answerBytes: number,
): string[] {
  const limitBytes = allowedBytes(aim, requestBytes, answerBytes)
  const costBytes = Math.max(bytes, answerBytes)
  return [
    ...(pauseMs > PAUSE_MS_MAX ? [`a pause of ${Math.round(pauseMs)} ms`] : []),
    ...(costBytes > limitBytes
      ? [`it cost ${Math.round(costBytes / 1e6)} MB, and may cost ${Math.round(limitBytes / 1e6)}`]
      : []),
    ...failures.slice(0, 1),
  ]
}
