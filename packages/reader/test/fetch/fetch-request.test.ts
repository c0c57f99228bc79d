import type { Uuid } from '@millrace/base'
import type { MetadataCache } from '@millrace/client'
import { expect, it } from 'vitest'
import { fetchTargetOf } from '../../src/fetch/fetch-request.ts'
import { PartitionCursor } from '../../src/fetch/partition-cursor.ts'

it('a fetch names the topic that its offset belongs to, although that has been replaced', () => {
  const cursor = new PartitionCursor('flights', 0, 'earliest', undefined)
  cursor.onStartResolved(40)
  cursor.topicId = 'old' as Uuid
  const metadata = {
    topic: () => ({ topicId: 'new' }),
    partition: () => undefined,
  } as unknown as MetadataCache
  expect(fetchTargetOf(cursor, metadata).topicId).toBe('old')
})
