import { defineRecord } from '../schema/define-record.ts'
import { array, bool, float64, string, struct } from '../schema/field.ts'

/** One quota of one entity was set or removed (KIP-546). */
export const clientQuotaRecord = defineRecord({
  key: 14,
  name: 'ClientQuotaRecord',
  versions: '0',
  fields: {
    /** A null name stands for the default of that type. */
    entity: array(struct({ entityType: string(), entityName: string({ nullable: '0+' }) })),
    key: string(),
    value: float64(),
    remove: bool(),
  },
})
