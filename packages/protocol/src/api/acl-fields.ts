/** Fields that the APIs of ACLs share. Pattern type 3 is literal, the only one of version 0. */
import { int8, string } from '../schema/field.ts'

/** The principal, and what it may or may not do. */
export const aclFields = () => ({
  principal: string(),
  host: string(),
  operation: int8(),
  permissionType: int8(),
})

/** Selects ACLs. A null text, or the number 1, matches any. */
export const aclFilterFields = () => ({
  resourceTypeFilter: int8(),
  resourceNameFilter: string({ nullable: '0+' }),
  patternTypeFilter: int8({ versions: '1+', default: 3 }),
  principalFilter: string({ nullable: '0+' }),
  hostFilter: string({ nullable: '0+' }),
  operation: int8(),
  permissionType: int8(),
})
