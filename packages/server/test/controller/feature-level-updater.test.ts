import type { NodeId } from '@millrace/base'
import { FEATURE_LEVEL_MAX, FEATURE_NAME, featureLevel, NO_HOLD } from '@millrace/metadata'
import { metadataRecord } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { FeatureLevelUpdater } from '../../src/controller/feature-level-updater.ts'
import { FakeQuorum } from './fake-quorum.ts'

const PREVIOUS = FEATURE_LEVEL_MAX - 1

/** Controller 1 leads, and the cluster is one level behind this release. */
async function upgrading(heldLevel = NO_HOLD) {
  const quorum = Object.assign(new FakeQuorum(1), { voters: { voters: [{ id: 1 }, { id: 2 }] } })
  quorum.elect()
  await quorum.append([metadataRecord('FeatureLevelRecord', { name: FEATURE_NAME, featureLevel: PREVIOUS })])
  const logger = { info() {}, warn() {}, error() {} }
  const updater = new FeatureLevelUpdater({ nodeId: 1 as NodeId, heldLevel, logger, quorum })
  const fetch = (readableFeatureLevel: number, heldFeatureLevel = NO_HOLD): boolean =>
    updater.onFetch({ replicaId: -1, replicaState: { replicaId: 2 }, readableFeatureLevel, heldFeatureLevel })
  return { fetch, level: () => featureLevel(quorum.image) }
}

test('the level rises with the last voter, which may not fetch with an older release afterwards', async () => {
  const { fetch, level } = await upgrading()
  expect([fetch(PREVIOUS), level()]).toEqual([true, PREVIOUS])
  expect([fetch(FEATURE_LEVEL_MAX), level()]).toEqual([true, FEATURE_LEVEL_MAX])
  expect(fetch(PREVIOUS)).toBe(false)
})

test.for([
  ['the active controller', PREVIOUS, NO_HOLD],
  ['another voter', NO_HOLD, PREVIOUS],
] as const)('the hold of %s keeps the level', async ([, own, other]) => {
  const { fetch, level } = await upgrading(own)
  fetch(FEATURE_LEVEL_MAX, other)
  expect(level()).toBe(PREVIOUS)
})
