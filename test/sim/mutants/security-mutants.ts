/** Bugs in the way that users and ACLs reach a broker. */
import type { Mutant } from './mutant.ts'

const SECURITY_IMAGE = 'packages/metadata/src/image/security-image.ts'
const IMAGE_RECORDS = 'packages/metadata/src/image/image-records.ts'
const PERMISSIONS = 'packages/net/src/permission/permissions.ts'
const CONTROLLER_ROLE = 'packages/server/src/controller/controller-role.ts'

function keepsRemoved(recordType: string): Mutant['edits'] {
  return [
    {
      file: SECURITY_IMAGE,
      find: 'if (!to.has(key)) yield toRemovalRecord(entry)',
      replace: `if (!to.has(key) && entry.type !== '${recordType}') yield toRemovalRecord(entry)`,
    },
  ]
}

export const securityMutants: readonly Mutant[] = [
  {
    id: 'snapshot-keeps-acls',
    trap: 0,
    foundBy: 'scenario rights-from-snapshot',
    title: 'a broker that returns from a snapshot keeps the ACLs that were deleted meanwhile',
    edits: keepsRemoved('AccessControlEntryRecord'),
  },
  {
    id: 'snapshot-keeps-users',
    trap: 0,
    foundBy: 'scenario rights-from-snapshot',
    title: 'a broker that returns from a snapshot keeps the users that were deleted meanwhile',
    edits: keepsRemoved('UserScramCredentialRecord'),
  },
  {
    id: 'snapshot-keeps-quotas',
    trap: 0,
    foundBy: 'scenario rights-from-snapshot',
    title: 'a broker that returns from a snapshot keeps the quotas that were deleted meanwhile',
    edits: keepsRemoved('ClientQuotaRecord'),
  },
  {
    id: 'snapshot-omits-acls',
    trap: 0,
    foundBy: 'scenario rights-from-snapshot',
    title: 'a snapshot has no ACLs',
    edits: [
      {
        file: IMAGE_RECORDS,
        find: 'diffSecurity(NO_SECURITY, image.security)',
        replace: 'diffSecurity(NO_SECURITY, { ...image.security, acls: NO_SECURITY.acls })',
      },
    ],
  },
  {
    id: 'listens-before-current',
    trap: 0,
    foundBy: 'scenario rights-after-restart',
    title: 'a broker that has metadata on its disk listens at once, and registers afterwards',
    edits: [
      {
        file: 'packages/broker/src/supervisor/supervisor.ts',
        find: '      await this.#register()\n      await this.#startShards()',
        replace: `      const registered = this.#register()
      await (this.#image.security.acls.size > 0 ? Promise.race([registered, new Promise((resolve) => this.#options.env.timers.after(5, resolve))]) : registered)
      await this.#startShards()
      await registered`,
      },
    ],
  },
  {
    id: 'decisions-outlive-acls',
    trap: 0,
    foundBy: 'scenario rights-on-open-connections',
    title: 'remembered decisions survive a change of the ACLs',
    edits: [
      {
        file: PERMISSIONS,
        find: '    this.#aclVersion++\n    this.#clearCache()',
        replace: '    this.#aclVersion++',
      },
    ],
  },
  {
    id: 'deleted-user-stays-in',
    trap: 0,
    foundBy: 'scenario rights-on-open-connections',
    title: 'the open connections of a deleted user are still served',
    edits: [
      {
        file: 'packages/broker/src/shard/shard.ts',
        find: 'if (delta.security.credentials.size > 0) this.#requests.logins.onUsersChanged()',
        replace: '',
      },
    ],
  },
  {
    id: 'late-shard-serves',
    trap: 0,
    foundBy: 'scenario rights-on-late-shard',
    title: 'a shard serves requests before it has read a revocation',
    edits: [
      {
        file: 'packages/broker/src/shard/shard-requests.ts',
        find: 'isHeld: () => context.securityBarrier.isBehind,',
        replace: '',
      },
    ],
  },
  {
    id: 'late-shard-delivers',
    trap: 0,
    foundBy: 'scenario rights-on-late-shard',
    title: "a shard passes another shard's records to a waiting fetch before it has read a revocation",
    edits: [
      {
        file: 'packages/broker/src/shard/shard.ts',
        find: 'this.#context.securityBarrier.guard(port)',
        replace: 'port',
      },
    ],
  },
  {
    id: 'revocation-skips-fenced',
    trap: 0,
    foundBy: 'scenario old-rights-are-loud',
    title: 'a revocation succeeds although a fenced broker still serves with the old users',
    edits: [
      {
        file: 'packages/server/src/controller/enforcement-waiter.ts',
        find: 'revokedOffset === NO_OFFSET || (await this.#hasEnded(id))',
        replace: 'true',
      },
    ],
  },
  {
    id: 'grant-without-offset',
    trap: 0,
    foundBy: 'scenario late-grant',
    title:
      "a broker forwards another client's grant without its metadata offset, so a delay undoes a revocation",
    edits: [
      {
        file: 'packages/broker/src/supervisor/supervisor.ts',
        find: 'fields.knownOffset === NO_OFFSET',
        replace: 'false',
      },
    ],
  },
  {
    id: 'first-user-returns',
    trap: 0,
    foundBy: 'scenario first-user-stays-deleted',
    title: 'a new controller stores the first user again if it is missing',
    edits: [
      {
        file: 'packages/controller/src/alter-credentials.ts',
        find: 'if (usersSecret(image) !== null) return []',
        replace: 'if (image.security.credentials.has(credentialKey(upsertions[0]))) return []',
      },
      {
        file: CONTROLLER_ROLE,
        find: 'quorum.onLeaderChange(writeSoon))',
        replace: 'quorum.onLeaderChange(() => env.timers.endOfTurn(() => void write())))',
      },
    ],
  },
  {
    id: 'forwards-as-node',
    trap: 0,
    foundBy: 'scenario old-rights-forwarded',
    title: "a forwarded request loses its caller, so only the broker's older ACLs check it",
    edits: [{ file: PERMISSIONS, find: '{ ...requester, isForwarded: true }', replace: 'requester' }],
  },
  {
    id: 'age-needs-a-leader',
    trap: 0,
    foundBy: 'scenario old-rights-cut-off',
    title: 'a broker that is cut off serves deleted users for ever',
    edits: [
      {
        file: 'packages/metadata-log/src/metadata-quorum.ts',
        find: 'return this.isActive ? 0 : this.#imageAge.ageMs',
        replace: 'return this.isActive || this.leader.id === NO_NODE ? 0 : this.#imageAge.ageMs',
      },
    ],
  },
]
