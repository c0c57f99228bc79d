import type { Uuid } from '@millrace/base'
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { MetadataDelta } from '../../src/delta/metadata-delta.ts'
import { DELETED_TOPICS_MAX, deletedTopicRecord, isTopicDeleted } from '../../src/image/deleted-topics.ts'
import { imageDifferenceRecords } from '../../src/image/image-difference.ts'
import { imageRecords } from '../../src/image/image-records.ts'
import { MetadataImage } from '../../src/image/metadata-image.ts'

const EMPTY = MetadataImage.empty('cluster')
const idOf = (number: number) => `id-${number}` as Uuid
const create = (number: number) => metadataRecord('TopicRecord', { name: 'orders', topicId: idOf(number) })
const remove = (number: number) => metadataRecord('RemoveTopicRecord', { topicId: idOf(number) })
const after = (image: MetadataImage, records: Iterable<MetadataRecord>) =>
  new MetadataDelta(image).replayAll(records).apply(image.position)
const deleted = (image: MetadataImage) => [0, 1, 2].filter((number) => isTopicDeleted(image, idOf(number)))

it('only a removal proves a deletion, and snapshots and differences keep the proof', () => {
  const before = after(EMPTY, [create(0)])
  const image = after(before, [remove(0), create(1), remove(1)])
  expect([EMPTY, before, image].map(deleted)).toEqual([[], [], [0, 1]])
  expect(deleted(after(EMPTY, imageRecords(image)))).toEqual([0, 1])
  expect(deleted(after(before, imageDifferenceRecords(before, image)))).toEqual([0, 1])
  expect([...after(EMPTY, imageRecords(image)).configs.resources()]).toEqual([])
})

it('a topic id that exists again is not deleted, even if a snapshot of an earlier release lists it', () => {
  expect(after(EMPTY, [create(0), remove(0), create(0)]).deletedTopicIds.size).toBe(0)
  expect(deleted(after(EMPTY, [create(0), deletedTopicRecord(idOf(0))]))).toEqual([])
})

it('forgets the oldest ids first, also after a snapshot', () => {
  const churn = Array.from({ length: DELETED_TOPICS_MAX }, (_, number) => [create(number), remove(number)])
  const full = after(EMPTY, imageRecords(after(EMPTY, churn.flat())))
  const next = after(full, [create(-1), remove(-1)])
  expect([deleted(full), deleted(next), next.deletedTopicIds.size]).toEqual([
    [0, 1, 2],
    [1, 2],
    DELETED_TOPICS_MAX,
  ])
})
