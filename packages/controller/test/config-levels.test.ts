import { FEATURE_NAME } from '@millrace/metadata'
import { ErrorCode, metadataRecord } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { handleIncrementalAlterConfigs } from '../src/alter-configs.ts'
import { handleCreateTopics } from '../src/create-topics.ts'
import { createTopics, TestCluster, topic } from './cluster.ts'

const REFUSED = {
  errorCode: ErrorCode.INVALID_CONFIG,
  errorMessage: expect.stringContaining('millrace.version 3'),
}

test.for([
  [2, 'key', 'true', REFUSED, undefined],
  [2, 'value', 'TRUE', REFUSED, undefined],
  [2, 'value', 'false', { errorCode: 0 }, undefined],
  [3, 'value', 'true', { errorCode: 0 }, 'true'],
] as const)(
  'no older node meets a key for schemas: level %i, %s, %s',
  ([featureLevel, part, value, answer, stored]) => {
    const cluster = new TestCluster(1)
    const records = [metadataRecord('FeatureLevelRecord', { name: FEATURE_NAME, featureLevel })]
    cluster.carryOut({ records, response: null })
    const name = `confluent.${part}.schema.validation`
    const topics = [{ ...topic('new'), configs: [{ name, value }] }, topic('old')]
    expect(cluster.run(handleCreateTopics, createTopics(topics)).topics[0]).toMatchObject(answer)
    const resources = [
      { resourceType: 2, resourceName: 'old', configs: [{ name, value, configOperation: 0 }] },
    ]
    expect(
      cluster.run(handleIncrementalAlterConfigs, { resources, validateOnly: false }).responses,
    ).toMatchObject([answer])
    expect(topics.map((each) => cluster.image.configs.forTopic(each.name).get(name))).toEqual([
      stored,
      stored,
    ])
  },
)
