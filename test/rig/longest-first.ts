/** Starts the longest files first, so that no worker is left alone with one at the end. */
import { basename } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Longest first, by wall time in .cache/check/costs.tsv. The other files follow in Vitest's own order. */
const ORDER: Readonly<Record<string, readonly string[]>> = {
  unit: [
    'outbox',
    'queues',
    'outage',
    'webhook',
    'secured-cluster',
    'examples',
    'application-topics',
    'log-repair',
    'cluster-rebalance',
    'supervisor',
  ],
  integration: [
    'released',
    'bucket',
    'install',
    'packed',
    'groups',
    'fuzz-requests',
    'chaos',
    'oracle',
    'first-pages',
    'disk-full',
    'compaction',
    'bucket-topic-restore',
  ],
  systems: [
    'kafka-versions.systems',
    'kafka-streams.systems',
    'consumer-protocol.systems',
    'mirror-maker.systems',
    'cluster-oracle.systems',
    'rude-applications.systems',
  ],
}

function rankOf({ project, moduleId }: TestSpecification): number {
  const rank = ORDER[project.name]?.indexOf(basename(moduleId, '.test.ts')) ?? -1
  return rank >= 0 ? rank : Number.MAX_SAFE_INTEGER
}

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((one, other) => rankOf(one) - rankOf(other))
  }
}
