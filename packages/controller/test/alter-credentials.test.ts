import {
  describeCredentials,
  imageRecords,
  MetadataDelta,
  MetadataImage,
  usersSecret,
} from '@millrace/metadata'
import { ErrorCode, type MetadataRecord } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import {
  firstUserRecords,
  handleAlterUserScramCredentials,
  type Upsertion,
} from '../src/alter-credentials.ts'

const { UNACCEPTABLE_CREDENTIAL, UNSUPPORTED_SASL_MECHANISM, DUPLICATE_RESOURCE, RESOURCE_NOT_FOUND } =
  ErrorCode
let draws = 0
const secrets = {
  deriveScramKeys: () => ({ storedKey: Buffer.from('stored'), serverKey: Buffer.from('server') }),
  generateSecret: () => `secret-${(draws += 1)}`,
}
const after = (image: MetadataImage, records: Iterable<MetadataRecord>): MetadataImage =>
  new MetadataDelta(image).replayAll([...records]).apply(image.position)
const EMPTY = MetadataImage.empty('cluster')
const user = (name: string, more: Partial<Upsertion> = {}): Upsertion => ({
  name,
  mechanism: 1,
  iterations: 4096,
  salt: Buffer.from('salt'),
  saltedPassword: Buffer.alloc(32 * (more.mechanism ?? 1), 7),
  ...more,
})

function alter(
  image: MetadataImage,
  upsertions: Upsertion[],
  deletions: { name: string; mechanism: number }[] = [],
) {
  const { records, response } = handleAlterUserScramCredentials({ upsertions, deletions }, { image, secrets })
  return {
    image: after(image, records),
    records,
    codes: response.results.map(({ errorCode = 0 }) => errorCode),
  }
}

describe('AlterUserScramCredentials', () => {
  it('stores keys instead of the salted password, and the answer to Describe has neither', () => {
    const first = alter(EMPTY, [user('ann', { mechanism: 2, iterations: 16_384 }), user('bob')])
    const { image, records } = alter(first.image, [user('ann')])
    expect(records).toEqual([
      {
        type: 'UserScramCredentialRecord',
        name: 'ann',
        mechanism: 1,
        iterations: 4096,
        salt: new Uint8Array(Buffer.from('salt')),
        ...secrets.deriveScramKeys(),
      },
    ])
    expect(describeCredentials({ users: null }, image).results).toEqual([
      {
        user: 'ann',
        credentialInfos: [
          { mechanism: 1, iterations: 4096 },
          { mechanism: 2, iterations: 16_384 },
        ],
      },
      { user: 'bob', credentialInfos: [{ mechanism: 1, iterations: 4096 }] },
    ])
    const users = ['bob', 'cy', 'bob'].map((name) => ({ name }))
    expect(describeCredentials({ users }, image).results).toMatchObject([
      { user: 'bob', errorCode: DUPLICATE_RESOURCE },
      { user: 'cy', errorCode: RESOURCE_NOT_FOUND },
    ])
  })

  it.each([
    [user(''), UNACCEPTABLE_CREDENTIAL],
    [user('a'.repeat(1001)), UNACCEPTABLE_CREDENTIAL],
    [user('ann', { mechanism: 3 }), UNSUPPORTED_SASL_MECHANISM],
    [user('ann', { iterations: 1 }), UNACCEPTABLE_CREDENTIAL],
    [user('ann', { iterations: 1e9 }), UNACCEPTABLE_CREDENTIAL],
    [user('ann', { salt: Buffer.alloc(0) }), UNACCEPTABLE_CREDENTIAL],
    [user('ann', { saltedPassword: Buffer.alloc(0) }), UNACCEPTABLE_CREDENTIAL],
  ])('refuses bad credential %#, and stores the others', (bad, errorCode) => {
    const { image, codes } = alter(EMPTY, [bad, user('bob')])
    expect(codes).toEqual([errorCode, 0])
    expect(image.security.credentials.size).toBe(1)
  })

  it('changes nothing of a user that is named twice, or that is missing', () => {
    const { image } = alter(EMPTY, [user('ann')])
    const twice = alter(
      image,
      [user('ann', { mechanism: 2 })],
      [user('ann'), user('cy')].map(({ name, mechanism }) => ({ name, mechanism })),
    )
    expect(twice).toMatchObject({ codes: [DUPLICATE_RESOURCE, RESOURCE_NOT_FOUND], records: [] })
  })
})

it('the first user is not written again after its deletion, also from a snapshot', () => {
  const first = [user('admin'), user('admin', { mechanism: 2 })]
  const stored = after(EMPTY, firstUserRecords(first, { image: EMPTY, secrets }))
  expect(stored.security.credentials.size).toBe(2)
  const deleted = [1, 2].reduce(
    (image, mechanism) => alter(image, [], [{ name: 'admin', mechanism }]).image,
    stored,
  )
  const restored = after(MetadataImage.empty('cluster'), imageRecords(deleted))
  expect(restored.security.credentials.size).toBe(0)
  expect(usersSecret(restored)).toBe(usersSecret(stored))
  expect(firstUserRecords(first, { image: restored, secrets })).toEqual([])
})
