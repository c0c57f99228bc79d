/**
 * The columns of the permission table, and what a cluster holds before the table is filled. Callers have rights on the
 * topics, groups and transactional ids that start with `open`, and none on those that start with `secret`.
 */
import { Admin, type AclOperation, type NewAcl, type SaslOptions } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { expect } from 'vitest'
import { RawConnection } from '../../rig/raw-connection.ts'
import { logIn } from '../../rig/raw-login.ts'
import { joinAlone } from '../../rig/raw-member.ts'

export const PASSWORD = 'the same for all'
export const NAMES = ['open', 'secret'] as const
/** Groups of the consumer protocol, with the topics that their one member reads. */
export const READING_GROUPS = {
  'open-reads-open': ['open'],
  'open-reads-both': NAMES,
  'secret-reads-open': ['open'],
}
/** The same for share groups. */
export const SHARE_GROUPS = {
  'open-shares-open': ['open'],
  'open-shares-both': NAMES,
  'secret-shares-open': ['open'],
}
/** Those members send no heartbeats, so the brokers need these settings. */
export const LONG_SESSIONS = {
  'group.consumer.session.timeout.ms': 900_000,
  'group.consumer.max.session.timeout.ms': 900_000,
  'group.share.session.timeout.ms': 900_000,
  'group.share.max.session.timeout.ms': 900_000,
}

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

interface SuperUser {
  readonly bootstrap: string
  readonly sasl?: SaslOptions & { readonly username: string }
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
export async function prepare(superUser: SuperUser): Promise<Prepared> {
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
  await prepareConsumerGroups(superUser)
  const topicIds = new Map(created.map(({ name, topicId }) => [name, topicId]))
  return { topicIds, [Symbol.asyncDispose]: () => running.disposeAsync() }
}

/** Starts `READING_GROUPS` and `SHARE_GROUPS`, and gives the groups of `NAMES` a config. */
async function prepareConsumerGroups({ bootstrap, sasl }: SuperUser): Promise<void> {
  using connection = await RawConnection.open(Number(bootstrap.split(':').at(-1)), 'kafka')
  if (sasl !== undefined) await logIn(connection, sasl.username, PASSWORD)
  const configs = [{ name: 'consumer.heartbeat.interval.ms', value: '10000', configOperation: 0 }]
  const resources = NAMES.map((resourceName) => ({ resourceType: 32, resourceName, configs }))
  const { responses } = await connection.request('IncrementalAlterConfigs', 1, {
    resources,
    validateOnly: false,
  })
  expect(responses).toMatchObject([{ errorCode: 0 }, { errorCode: 0 }])
  for (const [groupId, topics] of Object.entries(READING_GROUPS)) await joinAlone(connection, groupId, topics)
  for (const [groupId, topics] of Object.entries(SHARE_GROUPS))
    await joinAlone(connection, groupId, topics, 'ShareGroupHeartbeat')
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
