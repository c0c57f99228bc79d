import { expect, it } from 'vitest'
import { watermarkMetadata } from '../../../../test/rig/committed-watermark.ts'
import { ClusterModel } from '../../src/watch/cluster-model.ts'

const WRITER = 'en\nrich; x'
const PARTITIONS = ['a', 'b'].map((topic) => ({ topic, partition: 0 }))

/** Each group reads two topics, and waits for the writer. */
function problemsOf(isRunningByGroup) {
  const model = new ClusterModel({ bootstrap: [], isReadOnly: false })
  const partitions = [{ partition: 0, leader: 1, isr: [1], replicas: [1] }]
  const metadata = watermarkMetadata({ inputMs: 5, reason: 'writer', writers: [WRITER] })
  const groups = Object.entries(isRunningByGroup).map(([group, isRunning]) => ({
    group,
    members: isRunning ? [{ partitions: PARTITIONS }] : [],
    offsets: PARTITIONS.map((each) => ({ ...each, offset: 0, metadata })),
  }))
  model.onTopics(0, new Map(PARTITIONS.map(({ topic: name }) => [name, { name, partitions }])), new Map())
  model.onGroups(0, groups, new Map())
  return model.clusterView(0).problems
}

it('reports a stopped writer once, with its name escaped and quoted', () => {
  expect(problemsOf({ [WRITER]: false, sums: true, audit: true })).toMatchObject([
    {
      what: expect.stringMatching(/en\\nrich; x. has no members.*sums. and 1 other group$/),
      command: String.raw`millrace group delete 'en\nrich; x'`,
    },
  ])
})

it.each([
  ['the writer runs', { [WRITER]: true, sums: true }],
  ['the reader has stopped too', { [WRITER]: false, sums: false }],
  ['the writer is deleted or hidden', { sums: true }],
])('reports no problem if %s', (_, groups) => {
  expect(problemsOf(groups)).toEqual([])
})
