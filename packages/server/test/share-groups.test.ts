import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { QUICK_COORDINATORS } from '../../../test/rig/quick-coordinators.ts'
import { Admin } from '../../client/src/index.ts'
import { Consumer } from '../../consumer-client/src/index.ts'
import { Producer } from '../../producer-client/src/index.ts'
import { shareMetrics } from '../src/http/metrics/share-metric-table.ts'
import { startEmbeddedServer } from '../src/index.ts'

test('a share group gets the records that are only in tiered storage, and the broker counts its acknowledgements', async () => {
  const bucket = mkdtempSync(join(tmpdir(), 'millrace-bucket-'))
  onTestFinished(() => rmSync(bucket, { recursive: true, force: true, maxRetries: 3 }))
  await using server = await startEmbeddedServer({
    settings: {
      ...QUICK_COORDINATORS,
      'http.listeners': '127.0.0.1:0',
      'remote.storage.url': pathToFileURL(bucket).href,
      'remote.log.storage.system.enable': true,
      'remote.log.manager.task.interval.ms': 20,
      'remote.storage.upload.interval.ms': 1,
      'log.retention.check.interval.ms': 20,
    },
  })
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({ bootstrap })
  await using consumer = new Consumer({ bootstrap, group: 'workers', scheduler: false })
  const sample = async (series: string): Promise<number> => {
    const lines = (await (await fetch(`http://${server.httpListener}/metrics`)).text()).split('\n')
    return Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length))
  }
  const configs = {
    'remote.storage.enable': 'true',
    'local.retention.bytes': '1',
    'segment.bytes': '1048576',
  }
  await admin.createTopics([{ name: 'jobs', partitions: 1, configs }])
  for (let count = 0; count < 10; count++) await producer.send('jobs', { value: Buffer.alloc(300_000) })
  await expect.poll(() => sample('kafka_log_log_size{topic="jobs",partition="0"}')).toBeLessThan(2 ** 20)

  const offsets: number[] = []
  consumer.work('jobs', ({ offset }) => void offsets.push(offset))
  await expect.poll(() => sample(`${shareMetrics.acknowledged.name}{acktype="Accept"}`)).toBe(10)
  expect(offsets).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])
  expect(await sample(shareMetrics.sessions.name)).toBe(1)
})
