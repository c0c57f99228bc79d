/** Fields that the ACL APIs share. The pattern type defaults to 3 (literal), the only type in version 0. */
import { NO_OFFSET } from '@millrace/base'
import { int8, offset, string } from '../schema/field.ts'

/** The principal, and what it may or may not do. */
export const aclFields = () => ({
  principal: string(),
  host: string(),
  operation: int8(),
  permissionType: int8(),
})

/** The fields of an ACL filter. A null string or the code 1 (ANY) matches every value. */
export const aclFilterFields = () => ({
  resourceTypeFilter: int8(),
  resourceNameFilter: string({ nullable: '0+' }),
  patternTypeFilter: int8({ versions: '1+', default: 3 }),
  principalFilter: string({ nullable: '0+' }),
  hostFilter: string({ nullable: '0+' }),
  operation: int8(),
  permissionType: int8(),
})

/**
 * The metadata offset that the sender of a change of ACLs, users or quotas knew. If the client sends none, its broker fills it in.
 * Not part of Kafka's schema.
 */
export const knownOffset = <const Versions extends '0+' | '1+' | '2+'>(versions: Versions) =>
  offset({ versions, tag: 10_000, default: NO_OFFSET, ignorable: true })
