import { decodeMetadataRecord, encodeMetadataRecord, metadataRecord } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { MetadataDelta } from '../../src/delta/metadata-delta.ts'
import { imageDifferenceRecords } from '../../src/image/image-difference.ts'
import { imageRecords } from '../../src/image/image-records.ts'
import { MetadataImage } from '../../src/image/metadata-image.ts'

const EMPTY = MetadataImage.empty('cluster')
const after = (image, records) => new MetadataDelta(image).replayAll(records).apply(image.position)
const stored = (records) => [...records].map((record) => decodeMetadataRecord(encodeMetadataRecord(record)))

const id = (letter) => `${letter.repeat(21)}A`
const acl = (letter) =>
  metadataRecord('AccessControlEntryRecord', {
    id: id(letter),
    resourceType: 2,
    resourceName: letter,
    patternType: 3,
    principal: 'User:ann',
    host: '*',
    operation: 3,
    permissionType: 3,
  })
const credential = (name, byte) => {
  const bytes = Buffer.alloc(4, byte)
  const keys = { salt: bytes, storedKey: bytes, serverKey: bytes }
  return metadataRecord('UserScramCredentialRecord', { name, mechanism: 1, iterations: 4096, ...keys })
}
const entity = [
  { entityType: 'user', entityName: 'ann' },
  { entityType: 'client-id', entityName: null },
]
const quota = (key, value) => metadataRecord('ClientQuotaRecord', { entity, key, value, remove: false })

const before = after(EMPTY, [acl('a'), acl('b'), credential('ann', 1), credential('bob', 1), quota('x', 0.5)])

it('a snapshot restores ACLs, credentials and quotas, and differs from its image in nothing', () => {
  const restored = after(EMPTY, stored(imageRecords(before)))
  expect([...imageRecords(restored)]).toHaveLength(5)
  expect(imageDifferenceRecords(before, restored)).toEqual([])
})

it('a node that catches up from a snapshot loses what was deleted meanwhile', () => {
  const now = after(before, [
    metadataRecord('RemoveAccessControlEntryRecord', { id: id('a') }),
    metadataRecord('RemoveUserScramCredentialRecord', { name: 'bob', mechanism: 1 }),
    credential('ann', 2),
    { ...quota('x', 0), entity: entity.toReversed(), remove: true },
  ])
  const { acls, credentials, quotas } = after(before, stored(imageDifferenceRecords(before, now))).security
  expect([...acls.keys()]).toEqual([id('b')])
  expect([...credentials.values()].map(({ name, salt }) => [name, salt[0]])).toEqual([['ann', 2]])
  expect(quotas.size).toBe(0)
})

it('a credential outlives the memory that it was decoded from', () => {
  const record = credential('ann', 1)
  const image = after(EMPTY, [record])
  record.salt.fill(9)
  expect([...image.security.credentials.values()][0].salt[0]).toBe(1)
})
