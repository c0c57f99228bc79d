/** Empties the only controller's volume, and runs the commands of docs/operate/kubernetes.md. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../rig/broker-process.ts'
import { ChartRelease, imageValue } from '../rig/chart-release.ts'
import { eventually } from '../rig/eventually.ts'
import { inKubernetes } from '../rig/kubernetes.ts'

const RECORDS = 1000

export async function recoverOnlyController(image: string): Promise<void> {
  await using release = await ChartRelease.open('lost')
  const inPod = (script: string): Promise<string> =>
    release.kubectl('exec', 'millrace-0', '--', 'sh', '-c', script)
  await release.upgrade({
    image: imageValue(image),
    insecure: true,
    controllers: 1,
    minReadySeconds: 0,
    terminationGracePeriodSeconds: 35,
    topics: [{ name: 'orders', partitions: 6, replicationFactor: 3 }],
  })
  await inPod(`seq ${RECORDS} | millrace produce orders`)
  // A lost disk gives no time to hand over leaderships.
  await release.delete(['pvc/data-millrace-0', 'pod/millrace-0'], '--now')

  await eventually(async () =>
    assert.match(await release.kubectl('logs', 'millrace-0'), /millrace quorum recover/),
  )

  const manual = readFileSync(join(root, 'docs/operate/kubernetes.md'), 'utf8')
  const commands = /## Recover the controller.*?```sh\n(.*?)```/s.exec(manual)![1]!
  await inKubernetes(['sh', '-ec', `cd "$0"\n${commands.replaceAll('streams', release.namespace)}`, root])
  assert.equal(Number(await inPod('millrace consume orders --exit-at-end | sort -u | wc -l')), RECORDS)
}
