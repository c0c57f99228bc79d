import { expect, it } from 'vitest'
import { inSimulation, orders } from './run-rig.ts'

it.each([
  ['AbortError', 'did not finish in 100 ms'],
  ['TypeError', 'its own words'],
])('the dead letter of a late %s says "%s"', (name, text) =>
  inSimulation(async ({ sim, consumer, send, letters }) => {
    await send(1)
    const handler = async () => {
      await sim.sleep(200)
      throw Object.assign(new Error('its own words'), { name })
    }
    const run = consumer().run(orders, handler, {
      timeoutMs: 100,
      retry: { attempts: 1 },
      onFailure: 'dead-letter',
    })
    await sim.waitFor(() => run.status().deadLettered === 1)
    expect((await letters())[0].failure.message).toContain(text)
  }),
)
