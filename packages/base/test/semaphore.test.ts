import { expect, test } from 'vitest'
import { Semaphore } from '../src/index.ts'

const turn = () => new Promise(setImmediate)

test('tasks and holders of a permit take turns in order, also after a failure', async () => {
  const semaphore = new Semaphore(2)
  for (let round = 0; round < 2; round++) {
    const started = []
    const gates = [0, 1, 2, 3].map(() => Promise.withResolvers())
    const task = (at) => () => (started.push(at), gates[at].promise)
    const hold = async (at) => {
      const release = await semaphore.acquire()
      await task(at)()
      release()
    }
    const results = Promise.allSettled([semaphore.run(task(0)), hold(1), hold(2), semaphore.run(task(3))])
    await turn()
    expect(started).toEqual([0, 1])
    gates[0].reject('failed')
    await turn()
    expect(started).toEqual([0, 1, 2])
    for (const gate of gates) gate.resolve('done')
    expect((await results).map(({ reason, value }) => reason ?? value)).toEqual([
      'failed',
      undefined,
      undefined,
      'done',
    ])
  }
})
