/**
 * The columns of the permission table, and what a cluster holds before the table is filled. Callers have rights on the
 * topics, groups and transactional ids that start with `open`, and none on those that start with `secret`.
 */
import { Admin, type AclOperation, type NewAcl, type SaslOptions } from '@millrace/client'
import { Producer } from '@millrace/producer-client'

export const PASSWORD = 'the same for all'
export const NAMES = ['open', 'secret'] as const

/** For each user: the operations allowed on resources that start with `open`, and those allowed on the cluster. */
const RIGHTS = {
  none: [[], []],
  describe: [
    ['describe', 'describe-configs'],
    ['describe', 'describe-configs'],
  ],
  read: [['read'], []],
  write: [['write'], []],
  alter: [
    ['alter', 'alter-configs', 'create', 'delete'],
    ['alter', 'alter-configs'],
  ],
  all: [['all'], ['all']],
  // This user also has an ACL that denies everything.
  denied: [['all'], ['all']],
} as const satisfies Record<string, readonly [AclOperation[], AclOperation[]]>

export type User = keyof typeof RIGHTS
export const USERS = Object.keys(RIGHTS) as User[]

const TYPES = ['topic', 'group', 'transactional-id'] as const

function aclsOf(user: User): NewAcl[] {
  const principal = `User:${user}`
  const [onOpen, onCluster] = RIGHTS[user]
  const denial = { principal, permission: 'deny', operation: 'all' } as const
  const denials: NewAcl[] = TYPES.map((resourceType) => ({ ...denial, resourceType, resourceName: '*' }))
  return [
    ...TYPES.flatMap((resourceType) =>
      onOpen.map((operation): NewAcl => ({
        principal,
        operation,
        resourceType,
        resourceName: 'open',
        patternType: 'prefixed',
      })),
    ),
    ...onCluster.map((operation): NewAcl => ({ principal, operation, resourceType: 'cluster' })),
    ...(user === 'denied' ? [...denials, { ...denial, resourceType: 'cluster' } as const] : []),
  ]
}

export interface Prepared extends AsyncDisposable {
  /** By the topic's name. */
  readonly topicIds: ReadonlyMap<string, string>
}

/**
 * Creates the users and their ACLs, and a topic, a group and an open transaction under each of `NAMES`. Each group and
 * transaction touches both topics. Each user also gets two topics that it may try to delete.
 * @param superUser how a super user connects
 */
export async function prepare(superUser: { bootstrap: string; sasl?: SaslOptions }): Promise<Prepared> {
  await using admin = new Admin(superUser)
  await admin.createAcls(USERS.flatMap(aclsOf))
  await admin.setScramUsers(
    USERS.map((name) => ({ name, password: PASSWORD, mechanisms: ['scram-sha-256'] })),
  )
  const names = [...NAMES, ...NAMES.flatMap((name) => USERS.map((user) => `${name}-doomed-${user}`))]
  const created = await admin.createTopics(
    names.map((name) => ({ name, partitions: 2, replicationFactor: 1 })),
  )
  const running = new AsyncDisposableStack()
  for (const name of NAMES) {
    await admin.alterGroupOffsets(
      name,
      NAMES.map((topic) => ({ topic, partition: 0, offset: 0 })),
    )
    await beginTransaction(
      running.use(new Producer({ ...superUser, transactionalId: name, transactionTimeoutMs: 900_000 })),
      running,
    )
  }
  const topicIds = new Map(created.map(({ name, topicId }) => [name, topicId]))
  return { topicIds, [Symbol.asyncDispose]: () => running.disposeAsync() }
}

/** The transaction stays open until `running` is disposed of. */
async function beginTransaction(producer: Producer, running: AsyncDisposableStack): Promise<void> {
  const [begun, mayEnd] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const ended = producer.transaction(async (transaction) => {
    for (const topic of NAMES) await transaction.send(topic, { value: 'pending', partition: 0 })
    begun.resolve()
    await mayEnd.promise
  })
  running.defer(async () => {
    mayEnd.resolve()
    await ended
  })
  await Promise.race([begun.promise, ended])
}
