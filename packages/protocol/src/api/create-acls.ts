/** CreateAcls: adds ACLs (KIP-140). Adding an existing ACL is not an error. */
import { defineApi } from '../schema/define-api.ts'
import { array, int16, int32, int8, string, struct } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { aclFields, knownOffset } from './acl-fields.ts'

export const createAcls = defineApi({
  key: 30,
  name: 'CreateAcls',
  servedBy: { broker: 'active-controller', controller: 'active-controller' },
  versions: '0-3',
  flexible: '2+',
  served: '1-3',
  clientThrottlesFrom: 1,
  // A lower entry limit: brokers forward the request, so each entry and its error message are encoded twice.
  entries: { share: 1 / 2 },
  request: {
    creations: array(
      struct({
        resourceType: int8(),
        resourceName: string(),
        resourcePatternType: int8({ versions: '1+', default: 3 }),
        ...aclFields(),
      }),
    ),
    knownOffset: knownOffset('2+'),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    results: array(
      struct({ errorCode: int16({ default: 0 }), errorMessage: string({ nullable: '0+', default: null }) }),
    ),
  },
  resources: () => clusterActions('Alter'),
  refuse: ({ creations }, rejection) => ({ results: creations.map(() => rejection) }),
})
