/** ACLs that are stored, although they reach further or less far than they seem to. */
import { Admin } from '@millrace/client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeEach, expect, test } from 'vitest'
import { callCli } from '../run-cli.ts'

const server = await startEmbeddedServer({
  settings: { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:ANONYMOUS' },
})
const admin = new Admin({ bootstrap: server.bootstrap })
afterAll(async () => {
  await admin.close()
  await server.close()
})
beforeEach(() => admin.deleteAcls([{}]))

async function notesOf(line: string): Promise<string> {
  const { code, stderr } = await callCli(['acl', ...line.split(' '), '--bootstrap', server.bootstrap])
  expect(code, stderr).toBe(0)
  return stderr
}

test.each([
  ['--consumer --topic-prefix store. --group-prefix store.', "all groups' state stores"],
  ['--consumer --topic-prefix dl --group g', "all groups' dead-letter topics"],
  ['--producer --topic-prefix re', "all groups' retry topics"],
  ['--producer --topic-prefix mill', "all topics' scheduled messages"],
  ['--consumer --topic t --group-prefix mill', "all schedulers' groups"],
  ['--producer --topic t --transactional-id-prefix m', "all schedulers' transactional ids"],
])('%s is said to reach %s', async (options, names) => {
  for (const line of [`add u ${options}`, 'list']) expect(await notesOf(line)).toContain(`reaches ${names}`)
})

test.each([
  '--consumer --state --worker --topic-prefix stores. --group-prefix stores.',
  '--consumer --state --retries --topic t --group *',
  '--consumer --scheduler --topic * --group g',
  '--deny --operation all --topic-prefix store.',
])('%s is not said to reach too far', async (options) => {
  expect(await notesOf(`add u ${options}`)).not.toContain('reaches')
})

test.each([
  [{ resourceType: 'cluster', operation: 'write' }, 'denies nothing'],
  [{ resourceType: 'transactional-id', resourceName: 'a', operation: 'read' }, 'denies nothing'],
  [{ resourceType: 'group', resourceName: 'pay*', operation: 'read' }, 'is no wildcard'],
])("another tool's deny ACL %o is flagged", async (acl, note) => {
  await admin.createAcls([{ principal: 'User:u', permission: 'deny', ...acl }])
  expect(await notesOf('list')).toContain(note)
})
