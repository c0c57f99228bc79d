import { timestampMs } from '@millrace/base'
import { FEATURE_LEVEL_MAX, FEATURE_NAME } from '@millrace/metadata'
import { metadataRecord } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { decodeMetadataBatches, encodeMetadataBatch } from '../../src/log/metadata-batch.ts'

test('a batch that raises the feature level beyond this software is refused with the reason', () => {
  const record = metadataRecord('FeatureLevelRecord', {
    name: FEATURE_NAME,
    featureLevel: FEATURE_LEVEL_MAX + 1,
  })
  expect([...decodeMetadataBatches(encodeMetadataBatch([record], timestampMs(0)))]).toMatchObject([
    { kind: 'bad-batch', reason: expect.stringContaining('too old for this cluster') },
  ])
})
