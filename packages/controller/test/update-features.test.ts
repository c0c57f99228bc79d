import { FEATURE_LEVEL_MAX, FEATURE_NAME, featureLevel, registeredFeatures } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { handleUpdateFeatures } from '../src/update-features.ts'
import { node, TestCluster } from './cluster.ts'

type Update = readonly [feature: string, level: number, upgradeType?: number]

function heldCluster(): TestCluster {
  const cluster = new TestCluster(0)
  cluster.register(1, { features: registeredFeatures(0) })
  return cluster
}

function update(
  cluster: TestCluster,
  updates: readonly Update[],
  { validateOnly = false, voterLevel = FEATURE_LEVEL_MAX } = {},
) {
  const featureUpdates = updates.map(([feature, maxVersionLevel, upgradeType = 1]) => ({
    feature,
    maxVersionLevel,
    upgradeType,
    allowDowngrade: false,
  }))
  const decision = handleUpdateFeatures(
    { timeoutMs: 1000, featureUpdates, validateOnly },
    { ...cluster.context(), voterLevels: () => new Map([[node(101), voterLevel]]) },
  )
  cluster.carryOut(decision)
  return decision.response
}

test('an upgrade passes a hold, a level at a time or again, and a dry run changes nothing', () => {
  const cluster = heldCluster()
  const done = { results: [{ feature: FEATURE_NAME }] }
  expect(update(cluster, [[FEATURE_NAME, 2]], { validateOnly: true })).toEqual(done)
  expect(featureLevel(cluster.image)).toBe(0)
  for (const level of [1, 1, 2]) {
    expect(update(cluster, [[FEATURE_NAME, level]])).toEqual(done)
    expect(featureLevel(cluster.image)).toBe(level)
  }
})

test.for([true, false])('the refusal names every node that lacks the level; dry run: %s', (validateOnly) => {
  const cluster = heldCluster()
  cluster.register(2)
  expect(update(cluster, [[FEATURE_NAME, 2]], { validateOnly, voterLevel: 1 })).toEqual({
    errorCode: ErrorCode.INVALID_UPDATE_VERSION,
    errorMessage: expect.stringContaining('millrace.version 2: 2, 101.'),
  })
  expect(featureLevel(cluster.image)).toBe(0)
})

test.for<[Update[], string]>([
  [[[FEATURE_NAME, 0]], "can't fall from 1 to 0"],
  [[[FEATURE_NAME, 0, 3]], "can't fall from 1 to 0"],
  [[[FEATURE_NAME, FEATURE_LEVEL_MAX + 1]], `only up to ${FEATURE_LEVEL_MAX}`],
  [[[FEATURE_NAME, 2, 0]], 'no upgrade type 0'],
  [[['transaction.version', 1]], "can't be changed"],
  [[['group.version', 0]], 'It is always 1'],
  [
    [
      [FEATURE_NAME, 2],
      ['metadata.version', 26],
    ],
    "metadata.version can't be changed",
  ],
  [
    [
      [FEATURE_NAME, 2],
      [FEATURE_NAME, 2],
    ],
    'named twice',
  ],
])('%j is refused as a whole', ([updates, reason]) => {
  const cluster = heldCluster()
  update(cluster, [[FEATURE_NAME, 1]])
  expect(update(cluster, updates).errorMessage).toContain(reason)
  expect(featureLevel(cluster.image)).toBe(1)
})

test('transaction.version may be named with the version that it has', () => {
  const cluster = heldCluster()
  expect(
    update(cluster, [
      ['transaction.version', 2],
      [FEATURE_NAME, 2],
    ]).results,
  ).toHaveLength(2)
  expect(featureLevel(cluster.image)).toBe(2)
})
