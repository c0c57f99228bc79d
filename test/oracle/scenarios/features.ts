/** UpdateFeatures, with the one feature that both have. No scenario changes a level. */
import { errorName, scenario, type World } from '../scenario.ts'

type Update = readonly [feature: string, level: number]

async function update(world: World, version: number, updates: readonly Update[]): Promise<unknown> {
  const featureUpdates = updates.map(([feature, maxVersionLevel]) => ({ feature, maxVersionLevel }))
  const { errorCode, results } = await world.connection.request('UpdateFeatures', version, { featureUpdates })
  return [
    errorName(errorCode),
    ...results.map((result) => `${result.feature} ${errorName(result.errorCode)}`),
  ]
}

export const features = [0, 1, 2].map((version) =>
  scenario(`UpdateFeatures ${version}`, async (world) => ({
    nothing: await update(world, version, []),
    same: await update(world, version, [['transaction.version', 2]]),
    lower: await update(world, version, [['transaction.version', 1]]),
    tooHigh: await update(world, version, [['transaction.version', 99]]),
    negative: await update(world, version, [['transaction.version', -1]]),
    unknown: await update(world, version, [['missing.version', 1]]),
    oneOfTwo: await update(world, version, [
      ['transaction.version', 2],
      ['missing.version', 1],
    ]),
  })),
)
