import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, test } from 'vitest'
import { callCli } from '../run-cli.ts'
import { stateCases } from '../state-cases.ts'

const server = await startEmbeddedServer()
afterAll(() => server.close())

stateCases(() => server.bootstrap)

test('with only the rights of the presets, an aggregate runs, is described, is reset, and counts again', async () => {
  await using guarded = await startEmbeddedServer({
    settings: { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' },
  })
  const { bootstrap } = guarded
  const cli = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await callCli([...line.split(' '), '--bootstrap', bootstrap])
    expect(code, stderr).toBe(0)
    return stdout
  }
  for (const topic of ['words', 'counts']) await cli(`topic create ${topic} --partitions 1`)
  await using producer = new Producer({ bootstrap })
  await producer.sendMany(
    'words',
    ['a', 'b', 'a'].map((value) => ({ value })),
  )
  await cli(
    'acl add ANONYMOUS --consumer --state --topic words --group count --transactional-id-prefix count-',
  )
  await cli('acl add ANONYMOUS --producer --topic counts')
  await cli('acl add ANONYMOUS --operation delete --group count')
  // From now on every resource has an ACL, so nothing is open to everyone.
  await cli('acl add other --operation all --topic * --group * --transactional-id * --cluster')
  for (let round = 0; round < 2; round++) {
    await using consumer = new Consumer({ bootstrap, group: 'count' })
    consumer.aggregate('words', {
      ...{ from: 'earliest', by: ({ value }) => String(value), window: { sizeMs: 1e13 } },
      ...{ initial: () => 0, add: (sum) => sum + 1, to: 'counts', emit: 'updates' },
    })
    const described = async () =>
      (await callCli(['group', 'describe', 'count', '--bootstrap', bootstrap])).stdout
    await expect.poll(described).toMatch(/read everything[^]*^_windows +2 /m)
    await consumer.close()
    expect(await cli('group reset count --execute')).toMatch(/^store.count._windows +1 +\?$/m)
    expect(await cli('topic list')).not.toContain('store.')
  }
})
