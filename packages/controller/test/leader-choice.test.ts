import { positionAt } from '@millrace/metadata'
import { metadataRecord, ReplicaLogState } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { changesForLogReports, handleElectLeaders, ReportedLogs } from '../src/index.ts'
import { node } from './cluster.ts'
import { ReplicatedCluster } from './replicated-cluster.ts'

/** Broker 1 has committed 10 records, and was the last in sync. Now all brokers are down. */
class StoppedCluster extends ReplicatedCluster {
  readonly logs = new ReportedLogs()

  constructor(configs: Record<string, string> = {}) {
    super(undefined, { 'min.insync.replicas': '1', ...configs })
    this.send(1, { committed: { epoch: 0, endOffset: 10 }, log: null })
    this.crash(2, 3, 1)
    this.pass(10_000)
  }

  override context(topicIds?: number) {
    // The constructor of the base class calls this before `logs` exists.
    return { ...super.context(topicIds), logs: this.logs?.viewAt(this.nowMs) }
  }

  /** Here the tests send the reports. */
  protected override reportLogs(): void {}

  start(...ids: number[]): this {
    for (const id of ids) this.restart(id)
    return this
  }

  /** @returns the leader afterwards */
  report(id: number, endOffset: number, fields: object = {}): number {
    const usual = { state: ReplicaLogState.intact, startOffset: 0, owedEndOffset: -1, isFlushed: true }
    const log = { ...usual, epochs: [{ epoch: 0, startOffset: 0 }], ...fields }
    this.send(id, { committed: null, log: { ...log, end: positionAt(log.epochs, endOffset) } })
    return this.partition().leader
  }

  send(id: number, content: object): void {
    const { leaderEpoch } = this.partition()
    const report = { topicId: this.image.topics.byName('t')!.id, partitionIndex: 0, leaderEpoch, ...content }
    const request = { brokerId: node(id), brokerEpoch: this.epochOf(id), topics: [], replicaLogs: [report] }
    this.carryOut(changesForLogReports(this.context(), this.logs.addReports(request, this.image, this.nowMs)))
  }

  electUncleanly(): number {
    this.run(handleElectLeaders, { electionType: 1, topicPartitions: null, timeoutMs: 1 })
    return this.partition().leader
  }
}

const UNCLEAN = { 'unclean.leader.election.enable': 'true' }

const replacedFrom = (startOffset: number) => ({
  epochs: [
    { epoch: 0, startOffset: 0 },
    { epoch: 1, startOffset },
  ],
})

test('a complete replica leads without waiting for brokers that are down', () => {
  expect(new StoppedCluster().start(1).report(1, 10)).toBe(1)
})

test('a live broker that does not report delays a clean election by one second', () => {
  const cluster = new StoppedCluster().start(1, 2)
  expect(cluster.report(1, 10)).toBe(-1)
  cluster.pass(1000)
  expect(cluster.report(1, 10)).toBe(1)
})

test.each([
  ['continues the log', {}, 2],
  ['is not flushed yet', { isFlushed: false }, -1],
  ['has other records', replacedFrom(11), 1],
  ['has missed a deletion', { startOffset: 0 }, 1],
  ['is corrupt', { state: ReplicaLogState.corrupt }, 1],
])('a longer log replaces the candidate only if that loses nothing: it %s', (_, fields, leader) => {
  const cluster = new StoppedCluster().start(1, 2)
  cluster.report(2, 15, { startOffset: 2, ...fields })
  expect(cluster.report(1, 12, { startOffset: 2 })).toBe(leader)
})

test('a log with new records in place of committed ones loses against a shorter one', () => {
  const cluster = new StoppedCluster().start(1, 2, 3)
  cluster.report(1, 50, replacedFrom(5))
  expect([cluster.report(2, 10), cluster.report(3, 11)]).toEqual([-1, 3])
  expect(cluster.uncleanElections).toEqual([])
})

test('only an operator gives up flushed records that no replica has', () => {
  const cluster = new StoppedCluster().start(1, 2, 3)
  expect([1, 2, 3].map((id) => cluster.report(id, 4 + id))).toEqual([-1, -1, -1])
  expect(cluster.electUncleanly()).toBe(3)
})

test.each(['corrupt', 'offline'] as const)(
  'an automatic unclean election waits five seconds for a log that is %s',
  (name) => {
    const cluster = new StoppedCluster(UNCLEAN).start(1, 2)
    cluster.report(1, 10, { state: ReplicaLogState[name] })
    expect(cluster.report(2, 5)).toBe(-1)
    for (let second = 0; second < 5; second++) {
      cluster.pass(1000)
      for (const id of [1, 2]) cluster.heartbeat(id)
    }
    expect(cluster.report(2, 5)).toBe(2)
  },
)

test.each([{ 'flush.policy': 'os' }, UNCLEAN])(
  'with %o, records that no replica has are given up, and the loss is reported',
  (configs) => {
    const cluster = new StoppedCluster(configs).start(1, 2, 3)
    for (const id of [1, 2, 3]) cluster.report(id, 4 + id)
    expect(cluster.uncleanElections).toMatchObject([{ leader: 3, logEndOffset: 7, lostOffsets: 3 }])
    expect(cluster.partition().committed).toBeUndefined()
  },
)

test.each([
  [12, { state: ReplicaLogState.corrupt }],
  [5, { state: ReplicaLogState.incomplete, owedEndOffset: 12 }],
  [0, { state: ReplicaLogState.offline }],
])('only an operator gives up records that a faulty log may still yield (%i, %o)', (endOffset, fields) => {
  const cluster = new StoppedCluster().start(1, 2, 3)
  cluster.report(1, endOffset, fields)
  cluster.report(2, 10)
  expect(cluster.report(3, 11)).toBe(-1)
  expect(cluster.electUncleanly()).toBe(3)
})

test('a replica leads as soon as its log is repaired', () => {
  const cluster = new StoppedCluster().start(1)
  expect([cluster.report(1, 10, { state: ReplicaLogState.corrupt }), cluster.report(1, 10)]).toEqual([-1, 1])
})

test('an unclean election prefers the later epoch to the longer log', () => {
  const cluster = new StoppedCluster().start(2, 3)
  cluster.report(2, 20)
  cluster.report(3, 12, replacedFrom(10))
  expect(cluster.electUncleanly()).toBe(3)
})

test('a report does not outlive its process', () => {
  const cluster = new StoppedCluster().start(1, 2)
  cluster.report(1, 10)
  expect(cluster.start(1).report(2, 3)).toBe(-1)
})

test('a stored election without a committed position voids the committed position', () => {
  const cluster = new StoppedCluster()
  expect(cluster.partition().committed).toEqual({ epoch: 0, endOffset: 10 })
  const topicId = cluster.image.topics.byName('t')!.id
  cluster.apply([
    metadataRecord('PartitionChangeRecord', { topicId, partitionId: 0, leader: node(2), isr: [node(2)] }),
  ])
  expect(cluster.partition().committed).toBeUndefined()
})
