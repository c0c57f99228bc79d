import { expect, test } from 'vitest'
import { changesForLogReports, ReportedLogs } from '../src/index.ts'
import { node } from './cluster.ts'
import { ReplicatedCluster } from './replicated-cluster.ts'

/** Broker `n + 1` leads partition `n`. */
function rig() {
  const cluster = new ReplicatedCluster([
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
  ])
  const logs = new ReportedLogs()
  /** @returns each partition's stored position afterwards */
  return (nowMs: number, partitionIndex: number, endOffset: number): (number | undefined)[] => {
    const { image } = cluster
    const { leader, leaderEpoch } = cluster.partition(partitionIndex)
    const content = { committed: { epoch: leaderEpoch, endOffset }, log: null }
    const replicaLogs = [{ topicId: image.topics.byName('t')!.id, partitionIndex, leaderEpoch, ...content }]
    const request = { brokerId: node(leader), brokerEpoch: cluster.epochOf(leader), topics: [], replicaLogs }
    const due = logs.addReports(request as Parameters<ReportedLogs['addReports']>[0], image, nowMs)
    cluster.carryOut(changesForLogReports({ ...cluster.context(), logs: logs.viewAt(nowMs) }, due))
    return [0, 1, 2].map((index) => cluster.partition(index).committed?.endOffset)
  }
}

test('a committed position that is due takes along those of other brokers that have waited half as long', () => {
  const report = rig()
  report(0, 0, 1)
  report(4000, 1, 2)
  report(6000, 2, 3)
  expect(report(9999, 0, 4)).toEqual([undefined, undefined, undefined])
  expect(report(10_000, 0, 5)).toEqual([5, 2, undefined])
  expect(report(14_000, 1, 6)).toEqual([5, 2, undefined])
  report(15_000, 0, 7)
  expect(report(16_000, 2, 8)).toEqual([7, 6, 8])
})
