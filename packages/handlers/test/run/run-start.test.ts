import { expect, it } from 'vitest'
import { inSimulation, orders } from './run-rig.ts'

it("with `from: 'latest'`, `ready` waits until the end is known, so nothing that is sent afterwards is left out", () =>
  inSimulation(async ({ sim, consumer, send, committed }) => {
    await send(10)
    const seen = []
    const start = () => consumer().run(orders, ({ value }) => seen.push(value), { from: 'latest' })
    const first = start()
    await first.ready
    await first.close()
    expect(await committed()).toMatchObject({ offset: 10 })
    await send(1, { from: 10 })
    start()
    await sim.waitFor(() => seen.length > 0)
    expect(seen).toEqual(['10'])
  }))
