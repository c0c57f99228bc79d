/** AlterUserScramCredentials: sets and deletes passwords. The client hashes them (KIP-554). */
import { defineApi } from '../schema/define-api.ts'
import { array, bool, bytes, int16, int32, int8, string, struct } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { knownOffset } from './acl-fields.ts'

export const alterUserScramCredentials = defineApi({
  key: 51,
  name: 'AlterUserScramCredentials',
  servedBy: { broker: 'active-controller', controller: 'active-controller' },
  versions: '0',
  flexible: '0+',
  served: '0',
  // A lower entry limit: brokers forward the request, so each entry and its error message are encoded twice.
  entries: { share: 1 / 2 },
  request: {
    /** Mechanisms: 1 SCRAM-SHA-256, 2 SCRAM-SHA-512. */
    deletions: array(struct({ name: string(), mechanism: int8() })),
    upsertions: array(
      struct({
        name: string(),
        mechanism: int8(),
        iterations: int32(),
        salt: bytes(),
        saltedPassword: bytes(),
      }),
    ),
    knownOffset: knownOffset('0+'),
    /**
     * Makes the controller reject every older change of ACLs, users or quotas that is still under way, and respond only once all
     * revocations are enforced. The request needs a deletion, even an invalid one, to carry the error. Not part of Kafka's schema.
     */
    isBarrier: bool({ tag: 10_001, default: false, ignorable: true }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    results: array(
      struct({
        user: string(),
        errorCode: int16({ default: 0 }),
        errorMessage: string({ nullable: '0+', default: null }),
      }),
    ),
  },
  resources: () => clusterActions('Alter'),
  refuse: ({ deletions, upsertions }, rejection) => ({
    results: [...new Set([...deletions, ...upsertions].map(({ name }) => name))].map((user) => ({
      user,
      ...rejection,
    })),
  }),
})
