/** franz-go's share consumer (KIP-932) runs unmodified, and its own tests of share groups pass. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { run } from '../rig/installed-packages.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { runTool } from '../rig/tool.ts'
import { source } from './group-client.ts'
import { ShareCluster } from './share-client-cases.ts'

const OWN_TESTS = [
  'TestShareGroup',
  'TestShareGroupAckOnClose',
  'TestShareGroupETL',
  'TestShareGroupOffsetsAdmin',
]

let folder: string
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-franz-go-'))
  const options = { cwd: source('franz-go') }
  await run('go', ['build', '-buildvcs=false', '-o', join(folder, 'member'), './share'], options)
  await run('go', ['test', '-c', '-o', join(folder, 'tests'), 'github.com/twmb/franz-go/pkg/kgo'], options)
})
afterAll(() => rmSync(folder, { recursive: true }))

it('its acknowledgements apply in every mode, and it outlasts leader changes', async () => {
  const command = [join(folder, 'member')]
  await using place = await ShareCluster.start()
  for (const mode of ['implicit', 'explicit', 'record-limit'] as const)
    await place.expectAcknowledgementsApply(command, mode, mode)
  await place.expectSurvivesLeaderChanges([command, command], 'failover')
})

it('its own tests pass', async () => {
  // franz-go's CI sets this limit for Apache Kafka, because TestShareGroupETL releases some records very often.
  const settings = { ...PATIENT, shards: 2, 'group.share.delivery.count.limit': 10 }
  await using cluster = await Cluster.start({ controllers: 1, settings })
  const args = [
    `KGO_SEEDS=${cluster.bootstrap}`,
    // A fifth of the default, so that a busy machine stays within the test's own limit of 4 minutes.
    'KGO_TEST_RECORDS=100000',
    join(folder, 'tests'),
    '-test.v',
    '-test.run=^TestShareGroup',
  ]
  const { stdout, stderr } = await runTool('env', args)
  const log = `${stdout.toString()}${stderr}`
  const passed = Array.from(log.matchAll(/^--- PASS: (\w+)/gm), ([, name]) => name!)
  expect(passed.toSorted(), log.slice(-8000)).toEqual(OWN_TESTS)
})
