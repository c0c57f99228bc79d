import { silentLog } from '@millrace/base/node'
import { Admin, Cluster, json } from '@millrace/client'
import { Consumer, store } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { BackupAction, RestoreTopicStep } from '@millrace/protocol'
import { GroupCoordinator } from '../../../coordinator/src/index.ts'
import { simulate } from '../../src/index.ts'

const config = {
  'remote.storage.url': 'file:///bucket',
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'offsets.retention.check.interval.ms': 1000,
}

/** A jump of the machine's clock would expire offsets only after an hour of virtual time, which takes many seconds. */
function advanceCoordinatorClock(ms: number): void {
  const step = Object.getOwnPropertyDescriptor(GroupCoordinator.prototype, 'step')!.value
  const spy = vi.spyOn(GroupCoordinator.prototype, 'step').mockImplementation(function (now, event) {
    return step.call(this, { ...now, wallMs: now.wallMs + ms, settledMs: now.wallMs + ms }, event)
  })
  onTestFinished(() => spy.mockRestore())
}

it('a stateful group whose offsets have expired counts each record of a restored topic once', () =>
  simulate({ seed: 1, brokers: 1, config }, async (sim) => {
    const client = { bootstrap: sim.bootstrap, log: silentLog }
    await using admin = new Admin(client)
    await using producer = new Producer(client)
    const cluster = new Cluster(client)
    const request = async (api, fields) => {
      await cluster.refresh()
      const response = await cluster.request(cluster.metadata.brokers[0], api, fields)
      expect(response.errorMessage).toBeNull()
      return response
    }
    const counts = store('counts', json<number>())
    const count = async (...values) => {
      await producer.sendMany(
        'orders',
        values.map((value) => ({ key: 'k', value })),
      )
      await using consumer = new Consumer({ ...client, group: 'billing' })
      const seen = []
      const handler = ({ value }, _output, { state }) => {
        state.set(counts, (state.get(counts) ?? 0) + 1)
        seen.push(`${value}${state.get(counts)}`)
      }
      await consumer.transform('orders', handler, { stores: [counts], from: 'earliest' }).ready
      await sim.sleep(2000)
      return seen
    }
    expect(await count('a', 'b', 'c')).toEqual(['a1', 'b2', 'c3'])
    advanceCoordinatorClock(31 * 86_400_000)
    await sim.waitFor(async () => (await admin.listGroups()).length === 0)

    const { backupId } = await request('Backup', { action: BackupAction.create, timeoutMs: 20_000 })
    const ofGroup = { step: RestoreTopicStep.plan, topic: 'store.billing._checkpoint', groupId: 'billing' }
    const { group } = await request('RestoreTopic', { ...ofGroup, backupId })
    expect(group.offsets).toMatchObject([{ topic: 'orders', offset: 3 }])

    await admin.deleteTopics(['orders'])
    await request('RestoreTopic', { step: RestoreTopicStep.execute, topic: 'orders', backupId })
    expect(await count('d')).toEqual(['d4'])
  }))
