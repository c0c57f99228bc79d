import { startCluster } from '@millrace/testkit'
import { expect, test } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { ApplicationRig } from '../application-rig.ts'

test.each([
  [2, '', true],
  [2, ' --replication-factor 1', false],
  [1, '', false],
])(
  'with %i brokers and the flags "%s", a single replica causes a warning: %s',
  async (brokers, flags, warns) => {
    await using cluster = await startCluster({
      brokers,
      settings: { ...PATIENT, 'default.replication.factor': 1 },
    })
    const rig = new ApplicationRig(cluster.bootstrap)
    try {
      const { stdout, stderr } = await rig.succeeds(`topic create orders${flags}`)
      expect(stdout).toContain('1 replica each')
      expect(stderr).toMatch(warns ? /^warning: .*one lost disk loses records of orders/ : /^$/)
    } finally {
      await rig.close()
    }
  },
)
