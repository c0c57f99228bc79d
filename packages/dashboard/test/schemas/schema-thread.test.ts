import { expect, it } from 'vitest'
import { SchemaThread } from '../../src/schemas/schema-thread.ts'

it('a job that exceeds its CPU time fails, and ends the thread', async () => {
  const silent = { name: 'a registry', addressCount: 1, send: () => new Promise<never>(() => {}) }
  const thread = new SchemaThread(silent, 0)
  const job = thread.run('details', { topic: 'orders', part: 'value', version: null, base: null })
  await expect(job).rejects.toThrow('the work on the schema was stopped')
  expect(thread.hasEnded).toBe(true)
})
