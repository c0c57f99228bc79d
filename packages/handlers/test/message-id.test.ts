import { expect, it } from 'vitest'
import { failureHeaders, messageId, readFailure } from '../src/index.ts'
import { FAILURE } from './failures/letter-rig.ts'
import { inSimulation, orders } from './run/run-rig.ts'

const raw = { key: Buffer.from('a'), value: Buffer.from('1') }
const MESSAGE = { topic: 'recreated', partition: 0, offset: 0, timestamp: 1000, raw, headers: [] }
const ID = 'recreated/0/0/9cb199f4cb943c2dfbfb9205321df981'

it('an id is the same in every release, and differs for another record at the same offset', () => {
  const changes = [{ timestamp: 1001 }, { raw: { ...raw, key: null } }, { raw: { ...raw, value: null } }]
  expect(messageId(MESSAGE)).toBe(ID)
  expect(new Set([{}, ...changes].map((change) => messageId({ ...MESSAGE, ...change }))).size).toBe(4)
})

it('a record does not take the id from a header that was forwarded to it', () => {
  const other = { ...MESSAGE, offset: 1 }
  const headers = [{ key: 'millrace.id', value: Buffer.from(ID) }]
  expect(messageId({ ...other, headers })).toBe(messageId(other))
})

it('a copy keeps the lack of a timestamp, which is a part of the id', () => {
  expect(readFailure(failureHeaders({ ...FAILURE, timestamp: -1 })).failure.timestamp).toBe(-1)
})

it.each(['run', 'work', 'transform'])(
  'with %s, an id survives retries, dead letters and edited redrives',
  (method) =>
    inSimulation(async ({ sim, send, consumer }) => {
      await send(1)
      const [client, ids] = [consumer(), []]
      const handler = (...args) => {
        ids.push(args.at(-1).id)
        throw new Error('no')
      }
      const run = client[method](orders, handler, {
        retry: { attempts: 1, delaysMs: [1000] },
        onFailure: 'dead-letter',
      })
      for (const [round, edit] of [
        undefined,
        () => ({ value: 'x' }),
        () => ({ headers: [] }),
        undefined,
      ].entries()) {
        await sim.waitFor(() => run.status().deadLettered === round + 1)
        await sim.sleep(500)
        expect(await client.redrive({ edit })).toEqual({ sent: 1 })
      }
      await sim.waitFor(() => ids.length === 10)
      expect([...new Set(ids)]).toEqual([expect.stringMatching(/^orders\/0\/0\/\w{32}$/)])
    }),
)
