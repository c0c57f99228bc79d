/** `cluster restore --from` between two MinIO servers, as a user who may only read the source. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { expect, onTestFinished, test, vi } from 'vitest'
import { runCli } from '../../packages/cli/test/run-cli.ts'
import { condaProgram } from '../rig/conda.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { type S3Server, startS3Server } from '../rig/s3-server.ts'

const READER = { SOURCE_AWS_ACCESS_KEY_ID: 'reader', SOURCE_AWS_SECRET_ACCESS_KEY: 'reader-secret' }
const READ_ONLY = {
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: ['s3:ListBucket', 's3:GetObject'], Resource: ['arn:aws:s3:::*'] }],
}
const RECORDS = 3000

async function addReader({ endpoint, env }: S3Server): Promise<void> {
  const program = condaProgram('minio-client', 'minio-client', '2025.08.13', 'mc')
  const folder = mkdtempSync(join(tmpdir(), 'millrace-mc-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const policy = join(folder, 'policy.json')
  writeFileSync(policy, JSON.stringify(READ_ONLY))
  const host = endpoint.replace('://', `://${env.AWS_ACCESS_KEY_ID}:${env.AWS_SECRET_ACCESS_KEY}@`)
  for (const args of [
    ['user', 'add', 'source', ...Object.values(READER)],
    ['policy', 'create', 'source', 'read-backups', policy],
    ['policy', 'attach', 'source', 'read-backups', '--user', READER.SOURCE_AWS_ACCESS_KEY_ID],
  ])
    await promisify(execFile)(program, ['admin', ...args], { env: { HOME: folder, MC_HOST_source: host } })
}

async function startOn({ brokerConfig, env }: S3Server) {
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  const server = await startEmbeddedServer({
    settings: { ...PATIENT, ...brokerConfig, 'remote.log.storage.system.enable': true },
  })
  onTestFinished(() => server.close())
  const cli = (line: string, environment: Record<string, string> = {}) =>
    runCli([...line.split(' '), '--bootstrap', server.bootstrap], { environment })
  return { server, cli }
}

test('a read-only user restores into another server, which then needs the source no more', async () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  await using source = await startS3Server('minio')
  await using target = await startS3Server('minio')
  await addReader(source)
  const old = await startOn(source)
  await old.cli('topic create clicks --partitions 1 --config remote.storage.enable=true')
  const values = Array.from({ length: RECORDS }, (_, at) => String(at).padEnd(1000, '.'))
  await using producer = new Producer({ bootstrap: old.server.bootstrap })
  for (const topic of ['clicks', 'orders'])
    await producer.sendMany(
      topic,
      values.map((value) => ({ partition: 0, value })),
    )
  expect(await old.cli('backup now')).toMatchObject({ code: 0 })
  await old.server.close()

  const { server, cli } = await startOn(target)
  const restore = `cluster restore --from ${source.url} --endpoint ${source.endpoint} --region ${source.region}`
  expect((await cli(restore)).stderr).toMatch(/in the source, [^]*SOURCE_AWS_ACCESS_KEY_ID/)
  // As the credentials of a target, the same user can't write.
  const reader = { AWS_ACCESS_KEY_ID: 'reader', AWS_SECRET_ACCESS_KEY: 'reader-secret' }
  const backwards = `${restore} --target-url ${source.url}-copy --target-endpoint ${source.endpoint}`
  expect((await cli(backwards, reader)).stderr).toMatch(/in the cluster's bucket, .*s3:PutObject/)
  expect(await cli(restore, READER)).toMatchObject({ code: 0 })
  await source.down()
  for (const topic of ['clicks', 'orders'])
    expect((await cli(`consume ${topic} --from earliest --exit-at-end`)).stdout).toBe(
      `${values.join('\n')}\n`,
    )
  for (const command of ['backup now', 'backup verify']) expect(await cli(command)).toMatchObject({ code: 0 })
  await server.close()
})
