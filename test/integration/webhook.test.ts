/** Webhooks from the tarballs, verified by the Python library of Standard Webhooks. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '@millrace/testkit'
import { NEXT_SECRET, SECRET, startReceiver } from '../../packages/webhook/test/receiver.ts'
import { compile, install, LIKE_NPM, pack, run } from '../rig/installed-packages.ts'
import { PATIENT_CLIENT } from '../rig/patient-settings.ts'

const tarballs = pack()
const cwd = mkdtempSync(join(tmpdir(), 'millrace-webhook-'))
const cluster = await startCluster()
const { bootstrap } = cluster
const VERIFY = `import json, sys
from standardwebhooks import Webhook
print(json.dumps([Webhook(sys.argv[1]).verify(each['body'], each['headers'])['data'] for each in json.loads(sys.argv[2])]))`

beforeAll(async () => {
  const ours = ['millrace', '@millrace/consumer-client', '@millrace/webhook']
  await install(cwd, 'pnpm', [...ours.map((name) => `file:${tarballs.get(name)}`), ...LIKE_NPM])
  const pip = [
    'install',
    '--disable-pip-version-check',
    '--no-deps',
    '--target=python',
    'standardwebhooks==1.4.2',
  ]
  await run('pip', pip, { cwd })
  await using admin = new Admin({ bootstrap, ...PATIENT_CLIENT })
  await admin.createTopics([{ name: 'orders', partitions: 1 }])
  await using producer = new Producer({ bootstrap, ...PATIENT_CLIENT })
  await producer.sendMany(
    'orders',
    ['{"city":"東京"}', '"last"'].map((value) => ({ key: 'Zoë', value })),
  )
})
afterAll(async () => {
  await cluster.close()
  rmSync(cwd, { recursive: true })
})

it.each(['millrace', '@millrace/consumer-client'])('the handler compiles and runs with %s', async (name) => {
  const { url, requests, accepted } = await startReceiver(({ event }) =>
    requests.length === 1 ? 429 : event.data === 'last' ? 410 : 200,
  )
  const program = `import { Consumer, json, MillraceError, topic } from '${name}'
    import { webhook } from '@millrace/webhook'
    const consumer = new Consumer({ bootstrap: '${bootstrap}', group: '${name.replaceAll(/\W/g, '')}' })
    const orders = topic('orders', { value: json<{ city: string }>() })
    const run = consumer.run(orders, webhook({ url: '${url}', secret: '${SECRET}', body: ({ value }) => ({ data: value.city ?? value }) }))
    await run.done.catch(({ cause }) => console.log(cause instanceof MillraceError && cause.code))
    await consumer.close()`
  writeFileSync(join(cwd, 'push.ts'), program)
  await compile(cwd, 'push.ts')
  expect((await run(process.execPath, ['push.js'], { cwd })).stdout).toBe('WEBHOOK_GONE\n')
  expect(accepted()).toEqual(['東京'])
})

it("Python's library verifies the command's requests, and SIGTERM commits them", async () => {
  const { url, requests, accepted } = await startReceiver()
  writeFileSync(join(cwd, 'webhook.key'), `${SECRET}\n${NEXT_SECRET}\n`)
  const args = `webhook orders --group command --url ${url} --secret-file webhook.key --bootstrap ${bootstrap}`
  const child = spawn(process.execPath, ['node_modules/millrace/dist/main.js', ...args.split(' ')], { cwd })
  onTestFinished(() => void child.kill('SIGKILL'))
  const ended = Promise.all([text(child.stdout), once(child, 'exit')])
  await expect.poll(accepted).toHaveLength(2)
  child.kill('SIGTERM')
  expect(await ended).toEqual([
    'Delivered 2 messages, with 0 failed attempts and 0 dead letters.\n',
    [143, null],
  ])
  await using admin = new Admin({ bootstrap, ...PATIENT_CLIENT })
  expect(await admin.listGroupOffsets('command')).toContainEqual(
    expect.objectContaining({ topic: 'orders', offset: 2 }),
  )
  for (const secret of [SECRET, NEXT_SECRET]) {
    const env = { ...process.env, PYTHONPATH: 'python' }
    const { stdout } = await run('python3', ['-c', VERIFY, secret, JSON.stringify(requests)], { cwd, env })
    expect(JSON.parse(stdout)).toEqual([{ city: '東京' }, 'last'])
  }
})

it('an application that imports only millrace loads no webhook code', async () => {
  const program = `import { registerHooks } from 'node:module'
    import { fileURLToPath } from 'node:url'
    registerHooks({ load: (url, context, next) => (url.startsWith('file:') && console.log(fileURLToPath(url)), next(url, context)) })
    await import('millrace')
    await import('@millrace/consumer-client')`
  const files = (await run(process.execPath, ['--input-type=module', '-e', program], { cwd })).stdout
    .trim()
    .split('\n')
  expect(files.filter((file) => readFileSync(file, 'utf8').includes('webhook-signature'))).toEqual([])
})
