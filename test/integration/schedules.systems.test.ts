/** Scheduled messages on Apache Kafka, which knows nothing of them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Admin } from '@millrace/client'
import { Consumer, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { javaWorks } from '../oracle/comparison.ts'
import { KafkaCluster } from '../rig/kafka-cluster.ts'

const jobs = topic('jobs', { value: string() })

it.runIf(javaWorks())(
  'sends each message once across a change of workers, and none that was cancelled',
  async () => {
    const settings = {
      'offsets.topic.num.partitions': 1,
      'transaction.state.log.num.partitions': 1,
      'group.initial.rebalance.delay.ms': 0,
    }
    await using kafka = await KafkaCluster.start({ name: 'schedules', nodes: 1, settings })
    const bootstrap = `127.0.0.1:${kafka.port(1)}`
    await using admin = new Admin({ bootstrap })
    await using producer = new Producer({ bootstrap, transactionalId: 'shop' })
    await using observer = new Consumer({ bootstrap })
    await admin.createTopics([{ name: 'jobs', partitions: 1, replicationFactor: 1 }])
    const handled = []
    const valuesOf = (isTick) => handled.filter(({ value }) => (value === 'tick') === isTick)
    const startWorker = () => {
      const consumer = new Consumer({ bootstrap, group: 'workers' })
      consumer.run(jobs, (message) =>
        handled.push({ value: message.value, dueMs: Number(message.header('millrace.schedule.due')) }),
      )
      return consumer
    }
    const schedule = (id, when) => producer.schedule(jobs, { value: id }, { id, ...when })

    await using first = startWorker()
    for (const id of ['cancelled', 'replaced', 'next year']) await schedule(id, { delayMs: 365 * 86_400_000 })
    const ticks = await schedule('tick', { cron: '* * * * * *', missed: 'all' })
    const at = new Date()
    await producer.transaction((tx) => void tx.schedule(jobs, { value: 'once' }, { id: 'once', at }))
    await expect.poll(() => valuesOf(false).length).toBe(1)
    await first.close()

    await schedule('once', { at })
    await schedule('replaced', { delayMs: 1000 })
    const { dueAt } = await schedule('cancelled', { delayMs: 2000 })
    await producer.cancelScheduled(jobs, 'cancelled')
    await sleep(dueAt - Date.now())
    expect((await observer.scheduled(jobs).status()).overdueMs).toBeGreaterThan(0)
    await using second = startWorker()
    await expect.poll(() => valuesOf(true).at(-1)?.dueMs).toBeGreaterThan(dueAt + 2000)
    await producer.cancelScheduled(jobs, 'tick')
    await expect.poll(() => observer.scheduled(jobs).status()).toMatchObject({ count: 1, unread: 0 })

    await expect.poll(() => valuesOf(false).map(({ value }) => value)).toEqual(['once', 'replaced'])
    const times = valuesOf(true).map(({ dueMs }) => dueMs)
    expect(times).toEqual(times.map((_, index) => ticks.dueAt + 1000 * index))
    expect(await second.scheduled(jobs).list()).toMatchObject([{ id: 'next year' }])
  },
)
