// @module-tag volume
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { expect } from 'vitest'
import { runs, sampledTests } from '../../../../test/rig/volume.ts'
import { simulate } from '../../src/index.ts'

const GROUPS = ['a', 'b', 'c', 'd', 'e', 'f']

sampledTests(1, ['kill', 'cutOff'] as const)(
  'all groups can be described while one of three brokers is lost: %s',
  (lose) =>
    simulate({ seed: 1, brokers: 3, config: { 'offsets.topic.num.partitions': 3 } }, async (sim) => {
      await sim.createTopic('orders')
      for (const group of GROUPS) {
        sim.start(group, async () => {
          await using consumer = new Consumer({ bootstrap: sim.bootstrap, group })
          for await (const message of consumer.subscribe('orders', { from: 'earliest' })) void message
        })
      }
      // The broker goes while groups are being written, so that answers wait for records that it never gets.
      await sim.consumerReady('a')
      await using admin = new Admin({ bootstrap: sim.bootstrap })
      await sim[lose](1 + Math.floor(Math.random() * 3))
      for (const pauseMs of [8000, 5000, 60_000].slice(0, runs(3, 2))) {
        await sim.sleep(pauseMs)
        expect(await admin.describeGroups(GROUPS, { timeoutMs: 20_000 })).toHaveLength(GROUPS.length)
      }
    }),
)
