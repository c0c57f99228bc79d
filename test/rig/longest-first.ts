/** Starts the longest `systems` files first, so that no worker is left alone with one at the end. */
import { basename } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Longest first. A file that is not named here starts before them all, because it may be long. */
const ORDER = [
  'groups',
  'install',
  'released',
  'consumer-group',
  'cluster-oracle',
  'mirror-maker',
  'kafka-streams',
  'kafka-versions',
  'packed',
  'chaos',
  'update',
  'testkit',
  'login',
  'rude-applications',
  'compaction',
  'group-chaos',
  'fuzz-requests',
  'empty-batches',
]

const rankOf = ({ project, moduleId }: TestSpecification): number =>
  project.name === 'systems' ? ORDER.indexOf(basename(moduleId, '.test.ts')) : -1

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((one, other) => rankOf(one) - rankOf(other))
  }
}
