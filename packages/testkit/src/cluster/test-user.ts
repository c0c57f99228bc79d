/** Turns the rights of a test's user into ACLs. Pure. */
import { anything, flag, listOf, type OptionTable } from '@millrace/base'
import type { Acl, AclResourceType, NewAcl, TopicRef } from '@millrace/client'
import { checkOptions, topicNameOf } from '@millrace/client'
import { aclPresets } from '@millrace/consumer-client'

/** What a user may do. A name that ends with `*` is a prefix, and `*` alone is every name. */
export interface UserRights {
  /** Topics to write and create, as with `millrace acl add --producer`. */
  readonly produce?: readonly TopicRef[] | undefined
  /** Topics to read, as with `millrace acl add --consumer`. */
  readonly consume?: readonly TopicRef[] | undefined
  /** Groups to join. A name without `*` also grants access to the group's retry and dead-letter topics. */
  readonly groups?: readonly string[] | undefined
  /**
   * Controls access to the groups' retry and dead-letter topics, like `--[no-]retries`. True grants access even for group names
   * that contain `*`. False grants it for no group.
   */
  readonly retries?: boolean | undefined
  /** Limits the groups' retry topics to these delays, as `--retry-delays` does. Default: any delay. */
  readonly retryDelaysMs?: readonly number[] | undefined
  /** If true, also grants access to the topics of the groups' state stores, as `--state` does. */
  readonly state?: boolean | undefined
  /** If true, also grants what `consumer.work` needs for the groups, as `--worker` does. */
  readonly worker?: boolean | undefined
  /** Topics to write and to schedule messages for, as with `--producer --schedule`. */
  readonly schedule?: readonly TopicRef[] | undefined
  /** Topics whose scheduled messages the user's consumers may send, as with `--scheduler`. */
  readonly scheduler?: readonly TopicRef[] | undefined
  readonly transactionalIds?: readonly string[] | undefined
  /** Any other rules, as for `admin.createAcls`. */
  readonly acls?: readonly Omit<NewAcl, 'principal'>[] | undefined
}

/** Options for Millrace's clients. kafkajs takes the same `sasl`, and `tls` as its `ssl`. */
export interface UserOptions {
  readonly bootstrap: string
  /** `ca` is PEM text. */
  readonly tls: { readonly ca: string }
  readonly sasl: { readonly mechanism: 'scram-sha-512'; readonly username: string; readonly password: string }
}

type Resource = Pick<Acl, 'resourceType' | 'resourceName' | 'patternType'>

const LIST = listOf(anything(), 'an array')
const USER_RIGHTS = {
  produce: LIST,
  consume: LIST,
  groups: LIST,
  retries: flag(),
  retryDelaysMs: LIST,
  state: flag(),
  worker: flag(),
  schedule: LIST,
  scheduler: LIST,
  transactionalIds: LIST,
  acls: LIST,
} satisfies OptionTable<UserRights>

/** @throws ConfigError or TypeError, which names the wrong option */
export function aclsOf(name: string, rights: UserRights): NewAcl[] {
  checkOptions('addUser', USER_RIGHTS, rights)
  if (name === '*') throw new TypeError('a user cannot be named *, because its ACLs would apply to everyone')
  const groups = toResourcePatterns('group', rights.groups)
  const presetAcls = (
    preset: 'producer' | 'consumer',
    some: readonly Resource[],
  ): Omit<NewAcl, 'principal'>[] =>
    some.flatMap((resource) =>
      aclPresets[preset][resource.resourceType]!.map((operation) => ({ ...resource, operation })),
    )
  return [
    ...presetAcls('producer', toResourcePatterns('topic', rights.produce)),
    ...presetAcls('producer', toResourcePatterns('transactional-id', rights.transactionalIds)),
    ...presetAcls('consumer', [...toResourcePatterns('topic', rights.consume), ...groups]),
    ...(rights.retries === false ? [] : groups).flatMap(
      (group) => aclPresets.retries(group, rights.retryDelaysMs, rights.retries).rights,
    ),
    ...(rights.state === true ? groups : []).flatMap((group) => aclPresets.state(group).rights),
    ...(rights.worker === true ? groups : []).flatMap(
      (group) => aclPresets.worker(group, rights.retries, toResourcePatterns('topic', rights.consume)).rights,
    ),
    ...presetAcls('producer', toResourcePatterns('topic', rights.schedule)),
    ...toResourcePatterns('topic', rights.schedule).flatMap(aclPresets.schedule),
    ...toResourcePatterns('topic', rights.scheduler).flatMap(aclPresets.scheduler),
    ...(rights.acls ?? []),
  ].map((acl) => ({ ...acl, principal: `User:${name}` }))
}

function toResourcePatterns(resourceType: AclResourceType, names: readonly TopicRef[] = []): Resource[] {
  return names
    .map((each) => topicNameOf(each))
    .map((name) =>
      name !== '*' && name.endsWith('*')
        ? { resourceType, resourceName: name.slice(0, -1), patternType: 'prefixed' }
        : { resourceType, resourceName: name, patternType: 'literal' },
    )
}
