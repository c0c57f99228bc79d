/** AlterClientQuotas: sets and removes quotas. A null name stands for the default of its type (KIP-546). */
import { defineApi } from '../schema/define-api.ts'
import { array, bool, float64, int16, int32, string, struct } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { knownOffset } from './acl-fields.ts'

export const alterClientQuotas = defineApi({
  key: 49,
  name: 'AlterClientQuotas',
  servedBy: { broker: 'active-controller', controller: 'active-controller' },
  versions: '0-1',
  flexible: '1+',
  served: '0-1',
  // A lower entry limit: brokers forward the request, so each entry and its error message are encoded twice.
  entries: { share: 1 / 2 },
  request: {
    entries: array(
      struct({
        entity: array(struct({ entityType: string(), entityName: string({ nullable: '0+' }) })),
        ops: array(struct({ key: string(), value: float64(), remove: bool() })),
      }),
    ),
    validateOnly: bool({ default: false }),
    knownOffset: knownOffset('1+'),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    entries: array(
      struct({
        errorCode: int16({ default: 0 }),
        errorMessage: string({ nullable: '0+', default: null }),
        entity: array(struct({ entityType: string(), entityName: string({ nullable: '0+' }) })),
      }),
    ),
  },
  resources: () => clusterActions('AlterConfigs'),
  refuse: ({ entries }, rejection) => ({ entries: entries.map(({ entity }) => ({ ...rejection, entity })) }),
})
