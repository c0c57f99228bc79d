/** @jest-environment jsdom */
const { Consumer, Producer } = require('millrace')
const { simulate } = require('@millrace/testkit')

jest.useFakeTimers()
/** Returns what the consumer has read, and when. */
async function readInChaos(seed) {
  const read = []
  await simulate({ seed }, async (sim) => {
    const { bootstrap } = sim
    const bill = async () => {
      for await (const { value } of new Consumer({ bootstrap, group: 'billing' }).subscribe('orders'))
        read.push([String(value), Date.now()])
    }
    await sim.createTopic('orders')
    sim.start('billing', bill, { restartOnError: true })
    await sim.chaos({ durationMs: 10_000 })
    // Jest draws random numbers for its first stack trace, which must not change the run.
    expect(new Error().stack).toContain('replay.test.js')
    await new Promise((resolve) => setTimeout(resolve, Math.random() * 1000))
    await new Producer({ bootstrap }).send('orders', { value: crypto.randomUUID() })
    await sim.waitFor(() => read.length > 0)
  })
  return read
}

test('a seed replays its run', async () => {
  const first = await readInChaos(7)
  expect(await readInChaos(7)).toEqual(first)
  expect(await readInChaos(8)).not.toEqual(first)
})

test('large compressed records survive a crash', () =>
  simulate({ seed: 7 }, async (sim) => {
    const value = 'tea '.repeat(200_000)
    for (const compression of ['gzip', 'snappy', 'lz4', 'zstd'])
      await new Producer({ bootstrap: sim.bootstrap, compression }).send('orders', { value })
    await sim.kill(1)
    await sim.restart(1)
    expect((await sim.records('orders')).filter((record) => record.value === value)).toHaveLength(4)
  }))
