import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { GroupRig } from './group-rig.ts'

it('a restarted static leader joins again if the group changes its protocol just after the join', async () => {
  const rig = await GroupRig.start(2)
  const answers = [{ groups: [{ groupId: 'billing', errorCode: ErrorCode.GROUP_ID_NOT_FOUND }] }]
  rig.intercept('DescribeGroups', () => answers.shift())
  for (let start = 0; start < 2; start++) {
    const consumer = rig.consumer({ groupInstanceId: 'pod-0' })
    const reader = consumer.subscribe('flights')
    await rig.cluster.until(reader.connect())
    expect(reader.partitions).toHaveLength(2)
    await rig.cluster.until(consumer.close())
  }
  expect(answers).toEqual([])
})
