/** Traps of transactions that random faults rarely reach. */
import { assert } from '@millrace/base'
import { Admin, MillraceError } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { ErrorCode } from '@millrace/protocol'
import { type Identity, RawRequests } from '../../rig/transactions/raw-requests.ts'
import { IMPATIENT, pause } from '../../rig/transactions/transactor.ts'
import { ScriptedClient } from './scripted-client.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'
import { shortHeap } from './short-heap.ts'

const CALL_MS = 60_000
const STEP_MS = 50
const PLACE = { topic: 'data', partition: 0 }

const markerDuringVerification: ScriptedScenario = {
  id: 'marker-during-verification',
  title: 'a batch is refused if a marker arrives while the coordinator is asked about it (trap 46)',
  shape: { controllers: 1, brokers: 2 },
  script({ world, bootstrap }) {
    const machine = world.addNode('client')
    machine.start(() => {})
    const errorCode = world.perform(
      machine,
      async (env) => {
        await using admin = new Admin({ env, bootstrap })
        const options = { env, bootstrap, proc: 'raw', transactionalId: 'id', transactionTimeoutMs: CALL_MS }
        using requests = new RawRequests(options, 'old')
        const insist = async (request: ReturnType<RawRequests['init']>) => {
          for (; ; await pause(env, STEP_MS)) {
            const answer = await request('main')
            if (answer.errorCode === ErrorCode.NONE) return answer
          }
        }
        const { producerId, producerEpoch } = await insist(requests.init())
        const identity = { producerId, producerEpoch } as Identity
        const { coordinator } = (await admin.describeTransactions(['id']))[0]!
        const leader = coordinator === 1 ? 2 : 1
        await admin.createTopics([{ name: PLACE.topic, assignments: [[leader], [leader]] }])
        await insist(requests.addPartition(identity, PLACE))
        // A first verification opens the leader's connection to the coordinator.
        const other = { ...PLACE, partition: 1 }
        await insist(requests.addPartition(identity, other))
        await insist(requests.produce(identity, { ...other, value: 0, offset: null }, 0))
        world.network.cut(`n${coordinator}`, `n${leader}`)
        const producing = requests.produce(identity, { ...PLACE, value: 1, offset: null }, 0)('main')
        await pause(env, STEP_MS)
        // The coordinator's own marker would queue behind its answer, so an operator's marker stands in for it.
        await admin.abortTransaction({ ...PLACE, ...identity, coordinatorEpoch: 0 })
        world.network.heal(`n${coordinator}`, `n${leader}`)
        return (await producing).errorCode
      },
      CALL_MS,
    )
    assert(errorCode === ErrorCode.INVALID_TXN_STATE, `the batch behind the marker got the code ${errorCode}`)
  },
}

const unansweredCommit: ScriptedScenario = {
  id: 'unanswered-commit',
  title: 'a commit that arrives but is not answered is reported as unknown, not as failed',
  shape: { controllers: 1, brokers: 1 },
  script(cluster) {
    const { world, bootstrap } = cluster
    const reader = new ScriptedClient(cluster)
    reader.createTopic(PLACE.topic)
    const machine = world.addNode('writer')
    machine.start(() => {})
    const error = world.perform(
      machine,
      async (env) => {
        const producer = new Producer({ ...IMPATIENT, env, bootstrap, transactionalId: 'id' })
        const committing = producer.transaction(async (tx) => {
          await tx.send(PLACE.topic, { value: 'paid' })
          world.network.cut('n1', 'writer')
        })
        return await committing.catch((failure: unknown) => failure)
      },
      CALL_MS,
    )
    assert([...reader.read(PLACE.topic).values()].includes('paid'), 'the commit has not arrived')
    const isUnknown = error instanceof MillraceError && error.code === 'TRANSACTION_UNKNOWN'
    assert(isUnknown, `a committed transaction ended with ${String(error)}`)
  },
}

export const transactionScenarios: readonly ScriptedScenario[] = [
  markerDuringVerification,
  unansweredCommit,
  shortHeap,
]
