import { expect, test } from 'vitest'
import { Producer } from '../../../../producer-client/src/index.ts'
import { queueMetrics } from '../../../src/http/metrics/queue-metric-table.ts'
import { startEmbeddedServer } from '../../../src/index.ts'

test('calls that wait for the first scheduler are counted, and are stalled only once one is due', async () => {
  await using server = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
  await using producer = new Producer({ bootstrap: server.bootstrap, compression: 'gzip' })
  const scrape = async () => {
    const text = await (await fetch(`http://${server.httpListener}/metrics`)).text()
    const valueOf = (name: string) => Number(new RegExp(`^${name}\\{.*mails"\\} (.*)$`, 'm').exec(text)?.[1])
    return {
      count: valueOf('millrace_scheduled_messages'),
      deadLetters: valueOf(queueMetrics.deadLetters.name),
      isOverdue: valueOf('millrace_scheduled_overdue_seconds') > 0,
      isStalled: valueOf('millrace_consumergroup_stalled_seconds') > 0,
    }
  }
  for (const id of 'aabc') await producer.schedule('mails', { value: id }, { id, delayMs: 3_600_000 })
  await producer.cancelScheduled('mails', 'c')
  // A stall shows from the second scrape on.
  await scrape()
  expect(await scrape()).toEqual({ count: 2, deadLetters: 0, isOverdue: false, isStalled: false })

  await producer.schedule('mails', { value: 'now' }, { delayMs: 0 })
  await expect.poll(scrape).toEqual({ count: 3, deadLetters: 0, isOverdue: true, isStalled: true })
})
