import { defineRecord } from '../schema/define-record.ts'
import { string } from '../schema/field.ts'

/** The principal that a group's memory is charged to. Kafka skips this type. */
export const groupOwner = defineRecord({
  key: 1100,
  name: 'GroupOwner',
  versions: '0',
  keyFields: { groupId: string() },
  fields: { principal: string() },
})
