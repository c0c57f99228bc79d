/** The ACLs that guests get and lose, and a naive model of what they allow. */
import { FOUNDER, ROOT, VAULT } from './accounts.ts'
import type { AclInput } from './needed-acls.ts'
import type { Rights } from './rights-history.ts'

export type Use = 'read' | 'write' | 'alter-configs'

/** Kafka's numbers. */
const OPERATIONS = { all: 2, read: 3, write: 4, 'alter-configs': 11 } as const
const PERMISSIONS = { deny: 2, allow: 3 } as const

/** Each of them covers the vault, and no two have the same operation and permission. */
export const VAULT_RULES = [
  { operation: 'write', permission: 'allow', resourceName: VAULT },
  { operation: 'read', permission: 'allow', resourceName: VAULT.slice(0, 2), patternType: 'prefixed' },
  { operation: 'alter-configs', permission: 'allow', resourceName: VAULT },
  { operation: 'all', permission: 'allow', resourceName: VAULT },
  { operation: 'write', permission: 'deny', resourceName: '*' },
  { operation: 'read', permission: 'deny', resourceName: VAULT },
  {
    operation: 'alter-configs',
    permission: 'deny',
    resourceName: VAULT.slice(0, 3),
    patternType: 'prefixed',
  },
] as const

export type VaultRule = (typeof VAULT_RULES)[number]

export function aclOf(user: string, rule: VaultRule): AclInput {
  return { principal: `User:${user}`, resourceType: 'topic', patternType: 'literal', ...rule }
}

export function hasRule(
  { acls }: Rights,
  user: string,
  { operation, permission }: Pick<VaultRule, 'operation' | 'permission'>,
): boolean {
  const principal = `User:${user}`
  const [code, permissionType] = [OPERATIONS[operation], PERMISSIONS[permission]]
  return acls
    .values()
    .some(
      (acl) => acl.principal === principal && acl.operation === code && acl.permissionType === permissionType,
    )
}

export function mayUse(rights: Rights, user: string, use: Use): boolean {
  if (user === ROOT || user === FOUNDER) return true
  const has = (permission: VaultRule['permission']): boolean =>
    ([use, 'all'] as const).some((operation) => hasRule(rights, user, { operation, permission }))
  return has('allow') && !has('deny')
}
