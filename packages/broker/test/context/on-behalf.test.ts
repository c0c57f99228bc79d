import { AclOperationCode, AclPatternCode, AclPermissionCode, AclResourceCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { listOtherHosts } from '../../src/context/on-behalf.ts'

const MOVED = {
  principal: 'User:shop',
  host: '192.0.2.7',
  permissionType: AclPermissionCode.Allow,
  operation: AclOperationCode.Write,
  resourceType: AclResourceCode.topic,
  patternType: AclPatternCode.Literal,
  resourceName: 'mails',
}
const hostsWith = (change) =>
  listOtherHosts({ acls: [{ ...MOVED, ...change }] }, { principal: 'User:shop', host: '127.0.0.1' }, [
    'mails',
  ])

it.for([
  {},
  { operation: AclOperationCode.All },
  { resourceName: '*' },
  { resourceName: 'mail', patternType: AclPatternCode.Prefixed },
])('a principal may have moved to the address of an ACL with %o', (change) => {
  expect(hostsWith(change)).toEqual(['192.0.2.7'])
})

it.for([
  { principal: 'User:blog' },
  { principal: 'User:*' },
  { operation: AclOperationCode.Describe },
  { resourceName: 'unrelated' },
  { resourceType: AclResourceCode.group },
  { permissionType: AclPermissionCode.Deny },
  { host: '127.0.0.0/8' },
  { host: '*' },
])('an ACL with %o offers no way around the denial of its former address', (change) => {
  expect(hostsWith(change)).toEqual([])
})
