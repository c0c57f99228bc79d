import { expect, it } from 'vitest'
import { SoakRun } from '../rig/soak-run.ts'

it('a soak finds each planted leak', async () => {
  await using soak = new SoakRun('--minutes', '4', '--plant', 'memory,descriptors,files,series')
  expect(await soak.exitCode, soak.output).toBe(1)
  for (const resource of ['live heap', 'descriptors', 'files', 'metric series'])
    expect(soak.output).toContain(`WRONG: node 1 keeps growing in ${resource}`)
})
