/** DeleteAcls: removes the ACLs that match each filter, and lists them (KIP-140). */
import { defineApi } from '../schema/define-api.ts'
import { array, int16, int32, int8, string, struct } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { aclFields, aclFilterFields, knownOffset } from './acl-fields.ts'

export const deleteAcls = defineApi({
  key: 31,
  name: 'DeleteAcls',
  servedBy: { broker: 'active-controller', controller: 'active-controller' },
  versions: '0-3',
  flexible: '2+',
  served: '1-3',
  clientThrottlesFrom: 1,
  // A lower entry limit: brokers forward the request, so each entry and its error message are encoded twice.
  entries: { share: 1 / 2 },
  request: { filters: array(struct(aclFilterFields())), knownOffset: knownOffset('2+') },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    filterResults: array(
      struct({
        errorCode: int16({ default: 0 }),
        errorMessage: string({ nullable: '0+', default: null }),
        matchingAcls: array(
          struct({
            errorCode: int16({ default: 0 }),
            errorMessage: string({ nullable: '0+', default: null }),
            resourceType: int8(),
            resourceName: string(),
            patternType: int8({ versions: '1+', default: 3 }),
            ...aclFields(),
          }),
        ),
      }),
    ),
  },
  resources: () => clusterActions('Alter'),
  refuse: ({ filters }, rejection) => ({
    filterResults: filters.map(() => ({ ...rejection, matchingAcls: [] })),
  }),
})
