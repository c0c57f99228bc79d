import { BufferPool } from '@millrace/base'
import { expect, it, vi } from 'vitest'
import { Accumulator } from '../../src/accumulator/accumulator.ts'
import { resolveProducerOptions } from '../../src/producer-options.ts'

it('takes no more memory than bufferBytes for small batches of partitions that once had large ones', () => {
  const options = resolveProducerOptions({ bootstrap: 'localhost:9092' })
  const pool = new BufferPool({ maxPooledBytes: 0 })
  const clock = { monoMs: () => 0 }
  const accumulator = new Accumulator({
    ...options,
    pool,
    clock,
    compression: 0,
    partitionInFlightMax: 1,
    onChanged() {},
  })
  const large = Buffer.alloc(300_000)
  for (let partition = 0; partition < 1000; partition++) {
    accumulator.append('flights', partition, 0, null, large, undefined)
    const [queue] = accumulator.active
    accumulator.fail(queue!, accumulator.take(queue!, null), new Error('gone'))
  }
  const take = vi.spyOn(pool, 'take')
  for (let partition = 0; partition < 1000; partition++)
    accumulator.append('flights', partition, 0, null, 'x', undefined)
  const takenBytes = take.mock.results.reduce((sum, { value }) => sum + (value as Buffer).length, 0)
  expect(takenBytes).toBeLessThan(options.bufferBytes)
})
