/** AlterUserScramCredentials and DescribeUserScramCredentials, and SASL requests on a listener without SASL. */
import type { RequestInputOf } from '@millrace/protocol'
import { expect } from 'vitest'
import { errorName, scenario, type World } from '../scenario.ts'

type Changes = RequestInputOf<'AlterUserScramCredentials'>
type Upsertion = Changes['upsertions'][number]

function user(name: string, mechanism = 1, iterations = 4096): Upsertion {
  return {
    name,
    mechanism,
    iterations,
    salt: Buffer.from('salt'),
    saltedPassword: Buffer.alloc(32 * mechanism),
  }
}

async function alter(
  world: World,
  upsertions: Upsertion[],
  deletions: Changes['deletions'] = [],
): Promise<string[]> {
  const { results } = await world.connection.request('AlterUserScramCredentials', 0, {
    upsertions,
    deletions,
  })
  return results
    .map((result) => `${result.user}: ${errorName(result.errorCode)} ${result.errorMessage}`)
    .toSorted()
}

async function described(world: World, ...names: string[]): Promise<string[]> {
  const users = names.map((name) => ({ name }))
  const { results } = await world.connection.request('DescribeUserScramCredentials', 0, { users })
  const lines = results.map(({ user: name, errorCode, errorMessage, credentialInfos }) => {
    const infos = credentialInfos.map(({ mechanism, iterations }) => `${mechanism}:${iterations}`).toSorted()
    return [name, ...(errorCode === 0 ? infos : [errorName(errorCode), errorMessage])].join(' ')
  })
  return lines.toSorted()
}

export const users = [
  scenario('bad changes', async (world) => ({
    upsertions: await alter(world, [
      user(''),
      user('mechanism', 3),
      user('few', 1, 4095),
      user('many', 2, 16_385),
      user('twice'),
      user('twice', 2),
    ]),
    deletions: await alter(
      world,
      [],
      [
        { name: 'missing', mechanism: 1 },
        { name: 'mechanism', mechanism: 0 },
      ],
    ),
    nothing: await alter(world, []),
  })),

  scenario('the life of a user', async (world) => {
    const created = [
      await alter(world, [user('ann')]),
      await alter(world, [user('ann', 2, 16_384), user('few', 1, 1)]),
    ]
    await expect.poll(() => described(world)).toEqual(['ann 1:4096 2:16384'])
    const asked = [await described(world, 'ann', 'missing'), await described(world, 'ann', 'ann')]
    const both = await alter(world, [user('ann')], [{ name: 'ann', mechanism: 2 }])
    const deleted = []
    for (const mechanism of [1, 2]) deleted.push(await alter(world, [], [{ name: 'ann', mechanism }]))
    await expect.poll(() => described(world)).toEqual([])
    return { created, asked, both, deleted }
  }),

  scenario('a login on a listener without SASL', async ({ connection }) => {
    const handshake = await connection.request('SaslHandshake', 1, { mechanism: 'PLAIN' })
    const { errorCode, errorMessage } = await connection.request('SaslAuthenticate', 2, {
      authBytes: Buffer.from('\0a\0b'),
    })
    return { handshake, authenticate: [errorName(errorCode), errorMessage] }
  }),
]
