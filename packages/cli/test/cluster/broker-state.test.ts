import { Admin } from '@millrace/client'
import { startCluster } from '@millrace/server'
import { expect, onTestFinished, test, vi } from 'vitest'
import { PATIENT_WITH_BROKERS } from '../../../../test/rig/patient-settings.ts'
import { callCli } from '../run-cli.ts'

test('broker list and cluster describe show a demoted broker, and why', async () => {
  const cluster = await startCluster({ controllers: 1, brokers: 2, settings: PATIENT_WITH_BROKERS })
  const admin = new Admin({ bootstrap: cluster.bootstrap })
  onTestFinished(async () => {
    vi.restoreAllMocks()
    await admin.close()
    await cluster.close()
  })
  const cli = async (line: string): Promise<string> =>
    (await callCli([...line.split(' '), '--bootstrap', cluster.bootstrap])).stdout
  await expect.poll(() => cli('cluster describe')).toContain('brokers  2 up\n')
  expect(await cli('broker list')).not.toMatch(/demoted/i)

  // The simulator's scenarios `demoted-*` check that the admin client reports a real demotion.
  const described = await admin.describeCluster()
  const brokers = [described.brokers[0]!, { ...described.brokers[1]!, demotion: 'its flushes hang' }]
  vi.spyOn(Admin.prototype, 'listBrokers').mockResolvedValue(brokers)
  vi.spyOn(Admin.prototype, 'describeCluster').mockResolvedValue({ ...described, brokers })
  for (const command of ['broker list', 'cluster describe']) {
    expect(await cli(command)).toMatch(/DEMOTED BECAUSE\n +1 +up .*0\n +2 +demoted .* its flushes hang/)
    expect(JSON.parse(await cli(`${command} --output json`)).brokers).toMatchObject([
      { demotion: null },
      { demotion: 'its flushes hang' },
    ])
  }
  expect(await cli('cluster describe')).toContain('1 up, 1 demoted')
})
