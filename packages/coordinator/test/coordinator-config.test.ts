import { parseConfigValue } from '@millrace/base'
import { expect, it } from 'vitest'
import { groupCoordinatorArea as area } from '../src/coordinator-config.ts'

it("takes the values of Kafka's config files", () => {
  const given = {
    'group.consumer.assignors':
      'com.example.Own, org.apache.kafka.coordinator.group.assignor.RangeAssignor, uniform',
    'group.consumer.migration.policy': 'UPGRADE',
  }
  const values = Object.entries(given).map(([name, text]) => [
    name,
    parseConfigValue(area.keys[name], text).value,
  ])
  expect(area.read(Object.fromEntries(values))).toMatchObject({
    consumerAssignors: ['range', 'uniform'],
    consumerMigrationPolicy: 'upgrade',
  })
})
