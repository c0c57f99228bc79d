import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { at, source, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

it('calls a step once for each record, whichever others in its batch wait or fail', () =>
  withPipeline(async ({ sim, put, start, finished, values, failures }) => {
    const calls = []
    const onRecord = ({ value }, { emit, number }) => {
      calls.push(`${value}/${number}`)
      if (value === 3 || (value === 5 && number === 1)) throw new Error(`no ${value}`)
      emit(value)
      return value === 7 ? sim.sleep(10) : undefined
    }
    await put(at(...range(10)))
    const steps = source().process('p', { order: 'arrival', onRecord }).to(results)
    const run = await finished(start(steps, { retry: { attempts: 2 }, onFailure: 'dead-letter' }))
    expect(await values(9)).toEqual([0, 1, 2, 4, 5, 6, 7, 8, 9])
    expect(calls.join(' ')).toBe('0/1 1/1 2/1 3/1 3/2 4/1 5/1 5/2 6/1 7/1 8/1 9/1')
    expect(await failures()).toMatchObject([{ message: 'no 3', origin: { offset: 3 }, deliveryCount: 2 }])
    expect(run.status().handled).toBe(9)
  }))

sampledTests(1, ['close', 'pause'])('ends a batch when a step calls %s', (method) =>
  withPipeline(async ({ sim, put, start, drain, values }) => {
    const calls = []
    const steps = (onCall) =>
      source()
        .map(({ value }) => (calls.push(value), onCall(value), value))
        .to(results)
    await put(at(...range(10)))
    const run = start(steps((value) => value === 4 && void run[method]()))
    await sim.sleep(3000)
    expect([calls, await values()]).toEqual([range(5), range(5)])
    await run.close()
    await drain(steps(() => undefined))
    expect([calls, await values()]).toEqual([range(10), range(10)])
  }),
)
