import { coordinatorRecord, encodeCoordinatorRecord } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { expect, test } from 'vitest'
import { openLog, simDisk, TOPIC_ID, write } from '../../../storage/test/rig.ts'
import { readCommits } from '../../src/coordinator/stored-commits.ts'

test('an expired offset counts, unless the group has committed since or the topic was recreated', () => {
  const builder = new RecordBatchBuilder({ maxBytes: 4096 })
  const append = (type, group, offset, topicId = TOPIC_ID) => {
    const fields = {
      offset,
      topicId,
      leaderEpoch: 0,
      metadata: '',
      commitTimestamp: 0,
      firstPartitionCount: 1,
    }
    const record = coordinatorRecord(
      type,
      { group, topic: 't', partition: 0 },
      offset === null ? null : fields,
    )
    const { key, value } = encodeCoordinatorRecord(record)
    builder.tryAppend(0, key, value)
  }
  for (const group of ['expired', 'resumed']) {
    append('FormerOffset', group, 5)
    append('OffsetCommit', group, null)
  }
  append('OffsetCommit', 'resumed', 2)
  append('FormerOffset', 'recreated', 5, `${'x'.repeat(21)}A`)
  const log = openLog(simDisk())
  write(log, Buffer.from(builder.build({})))
  const commits = new Map()
  readCommits(log, { topics: { byName: () => ({ id: TOPIC_ID }) } }, commits)
  expect(Object.fromEntries(commits.get('t-0'))).toEqual({ expired: 5, resumed: 2 })
})
