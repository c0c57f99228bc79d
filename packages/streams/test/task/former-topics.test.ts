import { Admin, BrokerError } from '@millrace/client'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range, sorted } from '../../../handlers/test/run/run-rig.ts'
import { at, failingAt, listing, passOn, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

const keyed = () => source().keyBy('k', ({ value }) => `c${value % 3}`)
const plain = source().to(results)
const topicsOf = (run) => [...new Set(run.partitions.map(({ topic }) => topic))]

describe('after a keyBy is removed', () => {
  sampledTests(1, [
    ['first', (input) => input],
    ['second', (input) => source(prices).merge(input)],
  ])('its unread records are reported once, if it was the %s input of its stage', (_name, merged) =>
    withPipeline(async ({ sim, put, start, drain, late, values }) => {
      const before = (bad) => merged(keyed()).map(failingAt(bad)).to(results)
      await put(at(1, 2))
      await expect(start(before(2)).done).rejects.toThrow('no tariff')
      const run = start(plain)
      await late(1)
      await sim.waitFor(() => topicsOf(run).join() === 'orders')
      await run.close()
      await put(at(3))
      await drain(before(-1))
      expect(await values()).toEqual([1, 3])
      expect(await late()).toMatchObject([{ key: 'c2', value: '2', reason: 'removed', step: 'k' }])
    }),
  )

  sampledTests(0, ['classic', 'consumer'])(
    'a rolling rollback under traffic leaves each record in the output or the late topic (%s protocol)',
    (groupProtocol) =>
      withPipeline(
        async ({ sim, consumer, put, start, late, values }) => {
          const member = () => consumer({ groupProtocol, sessionTimeoutMs: undefined })
          const newer = keyed().deduplicate('once', { id: time, withinMs: 100, graceMs: 3 }).to(results)
          let sent = 0
          const send = async (count) => {
            for (const end = sent + count; sent < end;)
              await put([[`k${sent}`, sent++]]).then(() => sim.sleep(500))
          }
          const leaving = start(newer, {}, member())
          await send(10)
          const staying = range(2).map(() => start(plain, {}, member()))
          await send(30)
          expect(await late()).toEqual([])
          await leaving.close()
          await send(4)
          await late(1)
          await sim.waitFor(() => staying.flatMap(topicsOf).join() === 'orders,orders')
          const reported = (await late()).map(({ value }) => Number(value))
          expect(sorted([...(await values()), ...reported])).toEqual(range(sent))
        },
        { partitions: 3 },
      ),
  )

  it('a pipeline that may not create the late topic warns and goes on', () =>
    withPipeline(async ({ sim, put, start, values, warnings }) => {
      await put(at(1))
      await expect(start(keyed().map(failingAt(1)).to(results)).done).rejects.toThrow('no tariff')
      const denial = vi
        .spyOn(Admin.prototype, 'createTopics')
        .mockRejectedValue(new BrokerError(44, 'a policy'))
      onTestFinished(() => denial.mockRestore())
      const run = start(plain)
      await Promise.race([run.done, sim.sleep(8000)])
      await put(at(2))
      expect([await values(1), warnings]).toEqual([[2], [expect.stringContaining('_late')]])
    }))

  it('its open windows stop the run, unless removedSteps gives them up for good', () =>
    withPipeline(async ({ sim, put, start, drain, advance, values, warnings }) => {
      const before = keyed().aggregate('w', listing()).to(results)
      await put(at(1))
      await drain(before)
      const paused = start(plain)
      await sim.waitFor(() => warnings.length > 0)
      await paused.close()
      const run = start(plain, { removedSteps: ['w'] })
      await sim.waitFor(() => warnings.length > 1)
      await sim.waitFor(() => topicsOf(run).join() === 'orders')
      await run.close()
      await advance()
      await drain(before)
      expect(await values()).toEqual([])
      expect(warnings).toEqual([
        expect.stringMatching(/pauses.*_w.*stops/),
        expect.stringMatching(/gives up 1 /),
      ])
    }))
})

it('the buffer behind a removed input waits for its return, with a warning', () =>
  withPipeline(async ({ sim, put, start, drain, advance, values, warnings }) => {
    const before = [source().to(results), source(prices).process('p', passOn).to(results)]
    await put(at(1), prices)
    await drain(before)
    const run = start(plain)
    await sim.waitFor(() => warnings.length > 0)
    await run.close()
    await advance()
    await drain(before)
    expect(await values()).toEqual([1])
    expect(warnings).toEqual([expect.stringMatching(/no longer reads prices.*1 in _p-buffer/)])
  }))
