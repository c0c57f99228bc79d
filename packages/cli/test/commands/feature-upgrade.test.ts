import { startCluster } from '@millrace/server'
import { expect, test } from 'vitest'
import { PATIENT_WITH_BROKERS } from '../../../../test/rig/patient-settings.ts'
import { callCli } from '../run-cli.ts'

test('a new cluster is at level 5, which can neither fall nor exceed what the nodes read', async () => {
  await using cluster = await startCluster({ controllers: 1, brokers: 1, settings: PATIENT_WITH_BROKERS })
  const cli = (args: string) => callCli([...args.split(' '), '--bootstrap', cluster.bootstrap])

  expect((await cli('feature describe')).stdout).toMatch(/millrace\.version +5 +5\n/)
  expect(JSON.parse((await cli('feature describe --output json')).stdout)).toEqual([
    { name: 'millrace.version', level: 5, supportedLevelMax: 5 },
    { name: 'transaction.version', level: 2, supportedLevelMax: 2 },
    { name: 'group.version', level: 1, supportedLevelMax: 1 },
    { name: 'share.version', level: 2, supportedLevelMax: 2 },
  ])
  expect((await cli('feature upgrade')).stdout).toBe('millrace.version is at 5 already\n')
  expect(JSON.parse((await cli('feature upgrade --dry-run --output json')).stdout)).toEqual({
    name: 'millrace.version',
    previousLevel: 5,
    level: 5,
    dryRun: true,
  })
  expect(await cli('feature upgrade --level 9')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('only up to 5'),
  })
  expect(await cli('feature upgrade --level 1')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("can't fall from 5 to 1"),
  })
})
