import { readFile } from 'node:fs/promises'
import { simulate } from '@millrace/testkit'

test('a rejection that an application forgets fails the run', async () => {
  const run = simulate({ seed: 7 }, async (sim) => {
    sim.start('shop', () => void Promise.reject(new Error('no tea')))
    await sim.sleep(1000)
  })
  await expect(run).rejects.toThrow(/seed 7 failed .* in shop: no tea/)
})

test('waiting for the real world fails the run', async () => {
  await expect(simulate({ seed: 7 }, () => readFile(__filename))).rejects.toThrow('waits for a real file')
})
