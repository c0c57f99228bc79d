/** The commands against a broker with logins and an authorizer, and clients with only the rights that `acl add` gave. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin, type ClientOptions } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, describe, expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { commandTable } from '../../src/program/command-table.ts'
import { callCli, jsonLines, runCli, wordsOf } from '../run-cli.ts'

const log = { debug() {}, info() {}, warn() {}, error() {} }
const server = await startEmbeddedServer({
  settings: {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
    'sasl.node.username': 'node',
    'sasl.node.password': 'node-secret',
    'initial.user.name': 'root',
    'initial.user.password': 'root-secret',
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': 'User:root',
    'connection.failed.authentication.delay.ms': '0',
  },
})
const { bootstrap } = server
const folder = mkdtempSync(join(tmpdir(), 'millrace-secured-'))
afterAll(async () => {
  await server.close()
  rmSync(folder, { recursive: true })
})

function fileWith(name: string, text: string | Buffer): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

const properties = fileWith(
  'root.properties',
  `bootstrap.servers=${bootstrap}\nsasl.mechanism=SCRAM-SHA-512\nsasl.username=root\nsasl.password=root-secret\n`,
)
const argsOf = (line: string): string[] => [...wordsOf(line), '--command-config', properties]
const cli = (line: string) => callCli(argsOf(line))

async function succeeds(line: string): Promise<string> {
  const result = await cli(line)
  expect(result, line).toMatchObject({ code: 0 })
  return result.stdout
}

function login(username: string, password: string, mechanism = 'scram-sha-256'): ClientOptions {
  return { bootstrap, log, sasl: { mechanism: mechanism as 'scram-sha-256', username, password } }
}

async function logsIn(...who: Parameters<typeof login>): Promise<boolean> {
  await using admin = new Admin(login(...who))
  return await admin.connect().then(
    () => true,
    (error: { code: string }) => (expect(error.code).toBe('SASL'), false),
  )
}

async function newUser(name: string): Promise<ClientOptions> {
  return login(name, (await succeeds(`user add ${name} --generate`)).trim())
}

test('acl add allows scheduling, and rejects an ACL that would open a topic through its scheduler', async () => {
  await succeeds('topic create later.mails')
  await using producer = new Producer(await newUser('planner'))
  await succeeds('acl add planner --producer --schedule --topic-prefix later.')
  await producer.schedule('later.mails', { value: 'hello' }, { delayMs: 0 })
  expect(await succeeds('acl add sender --scheduler --topic later.mails --dry-run')).toContain(
    'store.millrace-schedule.later.mails._timers',
  )

  await succeeds('acl add planner --deny --operation write --topic later.mails')
  await expect(producer.schedule('later.mails', { value: 'again' }, { delayMs: 0 })).rejects.toMatchObject({
    code: 'TOPIC_AUTHORIZATION_FAILED',
  })
  const { code, stderr } = await cli('acl add other --operation write --topic millrace-schedule.later.mails')
  expect([code, stderr]).toEqual([1, expect.stringContaining('but not to later.mails')])
  expect((await cli('acl delete planner --producer --topic-prefix later.')).stderr).toContain(
    'already scheduled',
  )
  for (const line of ['acl delete planner --execute', 'acl delete planner --deny --execute'])
    await succeeds(line)
  await succeeds('topic delete later.mails millrace-schedule.later.mails --force')
})

volumeTest(
  "a user's recurring schedules are listed and cancelled across topics, and user delete points to them",
  async () => {
    for (const topic of ['cron.a', 'cron.b']) await succeeds(`topic create ${topic}`)
    for (const name of ['ticker', 'tocker', 'tucker']) {
      await using producer = new Producer(await newUser(name))
      await succeeds(`acl add ${name} --producer --schedule --topic-prefix cron.`)
      for (const topic of ['cron.a', 'cron.b'])
        await producer.schedule(topic, { value: 'x' }, { cron: '0 9 1 1 *', id: `of-${name}` })
    }
    const list = async (words: string): Promise<string[]> =>
      jsonLines(await succeeds(`schedule list --output json ${words}`.trim())).map(
        ({ topic, owner }) => `${topic} ${owner}`,
      )
    expect(await list('--owner ticker')).toEqual(['cron.a User:ticker', 'cron.b User:ticker'])
    expect(await succeeds('schedule list cron.a --owner User:tocker')).toMatch(
      /OWNER\nof-tocker .* User:tocker\n$/,
    )
    for (const words of [
      '',
      'cron.a',
      'cron.a x --owner ticker',
      '--owner ticker --include-single',
      'cron.a x --include-single',
      'retry.g.jobs.cron.a --owner ticker --include-single',
    ])
      expect((await cli(`schedule cancel ${words}`.trim())).code).toBe(2)
    await using single = new Producer(await newUser('single'))
    await succeeds('acl add single --producer --schedule --topic cron.a')
    await single.schedule('cron.a', { value: 'x' }, { delayMs: 3_600_000, id: 'later' })
    expect([await list('--owner single'), await list('--owner single --recurring')]).toEqual([
      ['cron.a User:single'],
      [],
    ])
    await succeeds('topic create millrace-schedule.retry.g.jobs.cron.a')
    await succeeds('acl add wide --operation write --topic *')
    expect((await cli('acl delete wide --execute')).stderr).not.toContain('cancel retry.')
    await succeeds('topic delete millrace-schedule.retry.g.jobs.cron.a --yes --force')
    const remedy = /millrace (schedule cancel cron.a .*--include-single)/.exec(
      (await cli('acl delete single --execute')).stderr,
    )![1]!
    expect(await succeeds(remedy)).toBe('cancelled later for cron.a, of User:single\n')
    const revoked = await cli('acl delete tucker --execute')
    expect(revoked.stderr).toContain('millrace schedule cancel --owner User:tucker')

    const { code, stdout, stderr } = await cli('user delete ticker')
    expect([code, stdout]).toEqual([0, 'deleted user ticker\n'])
    expect(stderr).toMatch(
      /cron.a +of-ticker\n +cron.b +of-ticker\n.*\n.*millrace schedule cancel --owner User:ticker/,
    )
    expect(await succeeds('schedule cancel cron.b --owner ticker')).toBe(
      'cancelled of-ticker for cron.b, of User:ticker\n',
    )
    await succeeds('schedule cancel --owner ticker')
    const deletion = JSON.parse(await succeeds('user delete tocker --cancel-schedules --output json'))
    expect(deletion).toMatchObject({
      deleted: ['tocker'],
      cancelledSchedules: [{ topic: 'cron.a' }, { topic: 'cron.b' }],
    })
    expect(await list('')).toEqual(['cron.a User:tucker', 'cron.b User:tucker'])
    expect(JSON.parse(await succeeds('user delete tucker --output json')).schedules).toHaveLength(2)
    for (const name of ['ticker', 'tocker']) await succeeds(`acl delete ${name} --execute`)
    await succeeds('topic delete cron.a cron.b millrace-schedule.cron.a millrace-schedule.cron.b --force')
  },
)

volumeTest(
  'user delete handles the schedules of users that are gone, even if it fails for a name',
  async () => {
    await succeeds('topic create cron.c')
    for (const name of ['first', 'second', 'third']) {
      await using producer = new Producer(await newUser(name))
      await succeeds(`acl add ${name} --producer --schedule --topic cron.c`)
      await producer.schedule('cron.c', { value: 'x' }, { cron: '0 9 1 1 *', id: `of-${name}` })
    }
    const fails = async (line: string): Promise<string> => {
      const { code, stdout, stderr } = await cli(`user delete ${line}`)
      expect([code, stdout]).toEqual([1, ''])
      return stderr
    }
    expect(await fails('first nobody --cancel-schedules')).toMatch(
      /^deleted user first\ncancelled of-first for cron.c, of User:first\n.*1 of 2 failed/s,
    )
    expect(await fails('second nobody')).toContain('millrace schedule cancel --owner User:second')
    expect(await fails('second --cancel-schedules')).toMatch(/^cancelled of-second .*no such user/s)
    expect(JSON.parse(await fails('third nobody --cancel-schedules --output json'))).toEqual({
      error: { code: 'PARTIAL_FAILURE', message: expect.stringContaining('1 of 2 failed'), hint: null },
    })
    expect(await succeeds('schedule list cron.c --output json')).toBe('')
    for (const name of ['first', 'second', 'third']) await succeeds(`acl delete ${name} --execute`)
    await succeeds('topic delete cron.c millrace-schedule.cron.c --force')
  },
)

describe('user', () => {
  test('is added, gets a new password for all mechanisms, and is deleted', async () => {
    const added = await cli(`user add ann --password-file ${fileWith('first', 'fïrst one\n')} --output json`)
    expect(jsonLines(added.stdout)).toEqual([{ user: 'ann', mechanisms: ['scram-sha-256', 'scram-sha-512'] }])
    expect(await logsIn('ann', 'fïrst one')).toBe(true)
    expect(await cli('user add ann --generate')).toMatchObject({ code: 1, stdout: '' })

    const changed = await runCli(argsOf('user set-password ann --password-stdin'), { input: 'second\r\n' })
    expect(changed).toEqual({ code: 0, stdout: 'changed the password of ann\n', stderr: '' })
    for (const mechanism of ['scram-sha-256', 'scram-sha-512']) {
      expect(await logsIn('ann', 'fïrst one', mechanism)).toBe(false)
      expect(await logsIn('ann', 'second', mechanism)).toBe(true)
    }
    expect(await succeeds('user list')).toMatch(/^ann +scram-sha-256,scram-sha-512$/m)
    await succeeds('user delete ann --yes')
    expect(await logsIn('ann', 'second')).toBe(false)
    for (const line of ['user delete ann --yes', 'user set-password ann --generate'])
      expect(await cli(line)).toMatchObject({ code: 1, stderr: expect.stringMatching(/no (such )?user/) })
  })

  test.each(['utf8', 'utf16le'] as const)(
    'takes a password file in %s with a byte order mark',
    async (name) => {
      await succeeds(
        `user add ${name} --password-file ${fileWith(name, Buffer.from('\ufeffsëcret\r\n', name))}`,
      )
      expect(await logsIn(name, 'sëcret')).toBe(true)
    },
  )

  test('refuses a password file in another encoding, and does not quote it', async () => {
    const file = fileWith('latin1', Buffer.from('canary-ë', 'latin1'))
    const { code, stderr } = await cli(`user add latin --password-file ${file}`)
    expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining('Save it as UTF-8') })
    expect(stderr).not.toContain('canary')
  })

  test('drops the marks that $(cat FILE) leaves in a variable', async () => {
    try {
      vi.stubEnv('MARKED', '\ufeffsecret\r')
      await succeeds('user add marked --password-env MARKED')
      vi.stubEnv('MILLRACE_SASL_USERNAME', 'marked')
      vi.stubEnv('MILLRACE_SASL_PASSWORD', '\ufeffsecret\r')
      await succeeds('topic list')
    } finally {
      vi.unstubAllEnvs()
    }
    expect(await logsIn('marked', 'secret')).toBe(true)
  })

  test('keeps its one mechanism when the password changes', async () => {
    await succeeds('user add bob --generate --mechanism scram-sha-512')
    vi.stubEnv('BOBS_PASSWORD', 'third')
    await succeeds('user set-password bob --password-env BOBS_PASSWORD').finally(() => vi.unstubAllEnvs())
    expect([await logsIn('bob', 'third'), await logsIn('bob', 'third', 'scram-sha-512')]).toEqual([
      false,
      true,
    ])
    await succeeds('user delete bob --yes')
  })

  test.each([
    'canary',
    '--password canary',
    '--password=canary',
    '--password-env canary',
    '--password-file canary',
  ])('add eve %s fails without showing the password', async (mistake) => {
    const { code, stdout, stderr } = await cli(`user add eve ${mistake}`)
    expect(code).not.toBe(0)
    expect(stdout + stderr).not.toContain('canary')
  })
})

test('--consumer covers the transactional ids of a transform', async () => {
  await succeeds('topic create coins --partitions 1')
  await succeeds('topic create sums --partitions 1')
  const teller = await newUser('teller')
  await succeeds('acl add teller --consumer --topic coins --group bank --transactional-id-prefix bank-')
  await succeeds('acl add teller --producer --topic coins --topic sums')
  await using producer = new Producer(teller)
  await producer.send('coins', { value: '1' })
  await using consumer = new Consumer({ ...teller, group: 'bank' })
  await using run = consumer.transform('coins', ({ value }, output) => output.send('sums', { value }))
  const isCommitted = expect.poll(() => run.status()).toMatchObject({ handled: 1, lag: 0 })
  await Promise.race([run.done, isCommitted])
})

test('--producer suffices to send, and --consumer to run with retries, dead letters and a redrive', async () => {
  await succeeds('topic create orders --partitions 1 --config max.message.bytes=2000000')
  const [shop, billing] = [await newUser('shop'), await newUser('billing')]
  await succeeds('acl add shop --producer --topic orders --transactional-id shop-1')
  await succeeds('acl add billing --consumer --topic orders --group billing')

  await using producer = new Producer(shop)
  await producer.send('orders', { value: 'declined' })
  await using transactional = new Producer({ ...shop, transactionalId: 'shop-1' })
  await transactional.transaction((transaction) => transaction.send('orders', { value: 'good' }))

  const tries: string[] = []
  let isMended = false
  await using consumer = new Consumer({ ...billing, group: 'billing' })
  await using run = consumer.run(
    'orders',
    ({ value, topic }) => {
      tries.push(`${String(value)} in ${topic}`)
      if (String(value) === 'declined' && !isMended) throw new Error('declined')
    },
    { retry: { attempts: 1, delaysMs: [20] }, onFailure: 'dead-letter' },
  )
  await vi.waitFor(
    async () => expect(await succeeds('dead-letters list')).toMatch(/dlq.billing +1 +1 /),
    WAIT_MS,
  )
  isMended = true
  await consumer.redrive()
  await vi.waitFor(() => expect(tries).toHaveLength(4), WAIT_MS)
  await run.close()
  // The run could read the source's configuration.
  expect(await succeeds('topic describe retry.billing.20 --configs')).toContain('2016384')

  await using intruder = new Producer(billing)
  await expect(intruder.send('orders', { value: 'x' })).rejects.toMatchObject({
    code: 'TOPIC_AUTHORIZATION_FAILED',
  })
})

volumeTest('every command that calls a cluster takes a file with the login', async () => {
  const local = ['dev', 'broker', 'controller', 'config', 'log', 'completion']
  const names = commandTable.flatMap((entry) => [
    ...('load' in entry && !local.includes(entry.name) ? [[entry.name]] : []),
    ...('commands' in entry && !['config', 'log'].includes(entry.name)
      ? entry.commands.map(({ name }) => [entry.name, name])
      : []),
  ])
  // A recovery works on the folders of stopped nodes.
  for (const name of names.filter((each) => each.join(' ') !== 'quorum recover'))
    expect((await callCli([...name, '--help'])).stdout, name.join(' ')).toContain('MILLRACE_COMMAND_CONFIG')
})

test('topic list needs no permission for sizes, and a purge none for configs or groups', async () => {
  await succeeds('topic create scratch')
  await succeeds(`produce scratch --file ${fileWith('scraps', 'one\n')}`)
  await succeeds(`user add sweeper --password-file ${fileWith('sweeper', 'secret')}`)
  await succeeds('acl add sweeper --topic scratch --operation describe,delete')
  const login = `bootstrap.servers=${bootstrap}\nsasl.mechanism=SCRAM-SHA-512\nsasl.username=sweeper\nsasl.password=secret\n`
  const asSweeper = (line: string) =>
    callCli([...wordsOf(line), '--config', fileWith('sweeper.properties', login)])
  await expect
    .poll(() => asSweeper('topic list'))
    .toEqual({
      code: 0,
      stdout: expect.stringMatching(/^scratch +1 +\S{22} +1 +\?$/m),
      stderr: '',
    })
  expect(await asSweeper('topic purge scratch --yes')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('1 record'),
  })
})

test("Kafka's scripts take the login from the option or the variable", async () => {
  const line = 'kafka-tool kafka-topics --list'
  await succeeds(line)
  vi.stubEnv('MILLRACE_COMMAND_CONFIG', properties)
  expect(await callCli(wordsOf(line)).finally(() => vi.unstubAllEnvs())).toMatchObject({ code: 0 })
})

test('the commands that open several clients log in with each', async () => {
  await succeeds('topic create seen --partitions 1')
  await succeeds(`produce seen --file ${fileWith('records', 'one\n')}`)
  await succeeds('group reset-offsets readers --topic seen --to earliest --execute')
  for (const line of [
    'consume seen --from earliest --max 1',
    'group describe readers',
    'cluster describe',
    'broker list',
    'partition list',
    'quorum describe',
    'perf produce seen --records 10',
    'perf consume seen --records 10',
  ])
    await succeeds(line)
})

test.each(['acl add rooot --operation read --topic t', 'quota set --user rooot --produce-rate 1MB'])(
  '%s notes that no such user is stored',
  async (line) => {
    expect(await cli(line)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/no stored user.*root\?/),
    })
  },
)

test('a user without any ACL is told the command that allows its call', async () => {
  await succeeds('topic create closed')
  const options = await newUser('bare')
  const remedy = (operation: string): string =>
    `millrace acl add User:bare --operation ${operation} --topic=closed`
  await using producer = new Producer(options)
  await expect(producer.send('closed', { value: 'x' })).rejects.toThrow(remedy('write,create'))
  await using consumer = new Consumer({ ...options, group: 'bare' })
  await expect(consumer.run('closed', () => {}).done).rejects.toThrow('millrace acl add User:bare')
  const { password } = options.sasl as { password: string }
  const file = fileWith('bare', `sasl.mechanism=SCRAM-SHA-512\nsasl.username=bare\nsasl.password=${password}`)
  const stderrOf = async (...args: string[]): Promise<string> =>
    (await callCli([...args, '--bootstrap', bootstrap, '--command-config', file])).stderr
  expect(await stderrOf('produce', 'closed', '--file', fileWith('line', 'x\n'))).toContain(
    remedy('write,create'),
  )
  expect(await stderrOf('consume', 'closed')).toContain(remedy('read'))
  expect(await stderrOf('consume', 'closed', '--group', 'bare')).toContain('millrace acl add User:bare')
})

test('a client whose password has changed is told so at its next login', async () => {
  await using producer = new Producer(await newUser('moved'))
  await succeeds('acl add moved --producer --topic moved')
  await producer.send('moved', { value: 'x' })
  await succeeds('user delete moved --yes')
  await newUser('moved')
  await expect(producer.send('moved', { value: 'y' })).rejects.toMatchObject({
    code: 'SASL',
    message: expect.stringContaining('have worked before'),
  })
})

test("schemas need the cluster's login, and no rights beyond those for their topic", async () => {
  await succeeds('topic create typed --partitions 1')
  const schema = fileWith('typed-value.avsc', '"string"')
  await succeeds(`schema register ${schema}`)
  const password = await succeeds('user add typist --generate')
  const file = fileWith(
    'typist',
    `sasl.mechanism=SCRAM-SHA-512\nsasl.username=typist\nsasl.password=${password}`,
  )
  const typist = (line: string) => callCli([...wordsOf(line), '--bootstrap', bootstrap, '--config', file])
  expect(await typist(`schema check ${schema} --allow-new`)).toMatchObject({ code: 3 })
  await succeeds('acl add typist --producer --consumer --topic typed --group typists')
  expect(await typist(`schema check ${fileWith('typed-value.avsc', '"bytes"')}`)).toMatchObject({ code: 0 })
  expect(await typist(`produce typed --file ${fileWith('word', 'hello\n')}`)).toMatchObject({ code: 0 })
  expect(await typist('consume typed --max 1')).toMatchObject({ stdout: '"hello"\n' })
})
