/** One job takes a new transactional id for each transaction, on brokers with a heap that holds only a few of them. */
import { assert, type Env } from '@millrace/base'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { ErrorCode } from '@millrace/protocol'
import {
  type Identity,
  type RawAnswer,
  type RawRequest,
  RawRequests,
} from '../../rig/transactions/raw-requests.ts'
import { pause } from '../../rig/transactions/transactor.ts'
import { ReplicaWatch } from '../transactions/replica-watch.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'

const RUN_MS = 600_000
const STEP_MS = 200
const TRIES_MAX = 150
const JOB_IDS = 60
const PLACE = { topic: 'data', partition: 0 }
const PATIENT_VALUE = -1

async function insist(env: Env, what: string, request: RawRequest): Promise<RawAnswer> {
  for (let tries = 1; ; tries++) {
    const answer = await request('main')
    if (answer.errorCode === ErrorCode.NONE) return answer
    assert(tries < TRIES_MAX, `${what} keeps getting the code ${answer.errorCode}`)
    await pause(env, STEP_MS)
  }
}

/** Begins a transaction with one record. */
async function begin(env: Env, bootstrap: string, name: string, value: number) {
  const transactionalId = name.padEnd(500, '-')
  const options = { env, bootstrap, proc: name, transactionalId, transactionTimeoutMs: RUN_MS }
  const requests = new RawRequests(options, 'old')
  const { producerId, producerEpoch } = await insist(env, `the start of ${name}`, requests.init())
  const identity = { producerId, producerEpoch } as Identity
  await insist(env, `the partition of ${name}`, requests.addPartition(identity, PLACE))
  const produce = requests.produce(identity, { ...PLACE, value, offset: null }, 0)
  await insist(env, `the record of ${name}`, produce)
  const commit = () => insist(env, `the commit of ${name}`, requests.end(identity, true))
  return { produce, commit, [Symbol.dispose]: () => requests[Symbol.dispose]() }
}

export const shortHeap: ScriptedScenario = {
  id: 'short-heap',
  title:
    'dropping idle ids and ended producers harms no open transaction, lets no old producer in, and starves nobody',
  shape: { controllers: 1, brokers: 3, shardHeapBytes: 120_000 },
  seed: 2,
  script(cluster) {
    const { world, bootstrap, brokers } = cluster
    using stack = new DisposableStack()
    // The watch checks its invariants only on partitions that start after it.
    stack.use(new ReplicaWatch(cluster, () => {}))
    for (const node of brokers) node.kill()
    for (const node of brokers) node.start()
    const machine = world.addNode('client')
    machine.start(() => {})
    const onClient = <T>(task: (env: Env) => Promise<T>): T => world.perform(machine, task, RUN_MS)
    const commitMany = (first: number): void =>
      onClient(async (env) => {
        for (let value = first; value < first + JOB_IDS / 2; value++) {
          using job = await begin(env, bootstrap, `job-${value}`, value)
          await job.commit()
          await pause(env, STEP_MS)
        }
      })
    const { patient, zombie } = onClient(async (env) => {
      await using admin = new Admin({ env, bootstrap })
      await admin.createTopics([{ name: PLACE.topic, assignments: [[1, 2, 3]] }])
      const first = await begin(env, bootstrap, 'zombie', JOB_IDS)
      await first.commit()
      return { zombie: first, patient: await begin(env, bootstrap, 'patient', PATIENT_VALUE) }
    })
    commitMany(0)
    brokers[0]!.kill()
    brokers[0]!.start()
    commitMany(JOB_IDS / 2)
    onClient((env) => insist(env, 'the retry at the restarted leader', patient.produce))
    // That leader has read its producers from disk. The next one has kept them in memory all along.
    brokers[0]!.kill()
    onClient(async (env) => {
      await insist(env, 'the batch of a dropped id', async (lane) => {
        const answer = await zombie.produce(lane)
        assert(answer.errorCode !== ErrorCode.NONE, 'a dropped producer is still known, or may write')
        return {
          errorCode: answer.errorCode === ErrorCode.INVALID_PRODUCER_ID_MAPPING ? 0 : answer.errorCode,
        }
      })
      await insist(env, 'the retry in the open transaction', patient.produce)
      await patient.commit()
      await using admin = new Admin({ env, bootstrap })
      await admin.alterGroupOffsets('newcomer', [{ ...PLACE, offset: 0 }])
      await pause(env, 5 * STEP_MS)
      await using consumer = new Consumer({ env, bootstrap })
      const values: number[] = []
      for await (const { value } of consumer.assign([{ ...PLACE, from: 'earliest', until: 'end' }]))
        values.push(Number(String(value)))
      const expected = [JOB_IDS, PATIENT_VALUE, ...Array(JOB_IDS).keys()]
      assert(values.join() === expected.join(), `the committed records are ${values.join()}`)
    })
  },
}
