/**
 * docker/compose.backup.yaml as docker/README.md uses it: from nothing to a backup, and from the bucket alone to the same
 * cluster. Garage's image is made from its program, because a test can't count on an image registry.
 */
import { copyFileSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ComposeCluster } from '../rig/compose-cluster.ts'
import { DockerEngine } from '../rig/docker.ts'
import { bequeath } from '../rig/last-will.ts'
import { s3Program } from '../rig/s3-server.ts'

const S3_IMAGE = 'millrace-test-garage'
const BUCKET_VOLUME = `millrace-test-bucket-${process.pid}`

/** As in the official image, the program is /garage, and there is no entry point. */
async function buildGarage(engine: DockerEngine, base: string): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-garage-image-'))
  copyFileSync(s3Program('garage'), join(folder.path, 'garage'))
  const lines = [`FROM ${base}`, 'USER 0', 'ENTRYPOINT []', 'HEALTHCHECK NONE', 'COPY garage /garage']
  writeFileSync(join(folder.path, 'Dockerfile'), lines.join('\n'))
  await engine.docker('build', '--network', 'none', '--tag', S3_IMAGE, folder.path)
}

function shell(cluster: ComposeCluster, line: string): Promise<string> {
  return cluster.exec('broker-1', 'sh', '-ec', line)
}

it('a cluster that has lost all its volumes is restored from the bucket', async ({ skip }) => {
  const found = await DockerEngine.open()
  if (typeof found === 'string') return skip(`NOT TESTED: ${found}`)
  await using engine = found
  const image = await engine.image()
  if (typeof image === 'string') return skip(`NOT TESTED: ${image}`)

  await using cleanup = new AsyncDisposableStack()
  await buildGarage(engine, image.tag)
  cleanup.defer(async () => void (await engine.docker('image', 'rm', S3_IMAGE)))
  await engine.docker('volume', 'create', BUCKET_VOLUME)
  cleanup.defer(
    bequeath(['docker', 'volume', 'rm', BUCKET_VOLUME], { ...process.env, DOCKER_HOST: engine.host }),
  )
  cleanup.defer(async () => void (await engine.docker('volume', 'rm', BUCKET_VOLUME)))
  const up = (): Promise<ComposeCluster> =>
    ComposeCluster.upWithBucket(engine, image.tag, { S3_IMAGE, BUCKET_VOLUME })

  {
    await using cluster = await up()
    await shell(cluster, 'millrace topic create greetings --partitions 3')
    await shell(cluster, "printf 'en:hello\\nde:hallo\\n' | millrace produce greetings --key-separator :")
    await shell(cluster, 'millrace backup now')
    expect(await shell(cluster, 'millrace backup verify')).toMatch(/greetings +3 .* ok\n[^]* is intact/)
  }

  await using cluster = await up()
  expect(await shell(cluster, 'millrace topic list')).not.toContain('greetings')
  expect(await shell(cluster, 'millrace cluster restore')).toContain('every partition serves')
  await shell(cluster, 'echo fr:salut | millrace produce greetings --key-separator :')
  const read = await shell(cluster, 'millrace consume greetings --from earliest --exit-at-end')
  expect(read.match(/hallo|hello|salut/g)?.toSorted()).toEqual(['hallo', 'hello', 'salut'])
  await shell(cluster, 'millrace backup now')
  expect(await shell(cluster, 'millrace backup verify')).toContain('is intact')

  // The chart's bucket.useRole needs this package in the image. Importing it asks nobody for credentials.
  const program =
    "import('@aws-sdk/credential-provider-node').then((sdk) => console.log(typeof sdk.defaultProvider))"
  expect(await cluster.exec('broker-1', 'node', '--eval', program)).toBe('function\n')
})
