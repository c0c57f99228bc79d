/** ACLs as a table. ACLs that differ only in their operation share a row. */
import type { Acl } from '@millrace/client'
import { table } from '../terminal/table.ts'

const TITLES = ['PRINCIPAL', 'PERMISSION', 'TYPE', 'NAME', 'PATTERN', 'HOST', 'OPERATIONS']

export function aclTable(acls: readonly Acl[]): string {
  const rows = Map.groupBy(acls, (acl) => JSON.stringify(cellsOf(acl)))
  return table(
    TITLES.map((title) => ({ title })),
    Array.from(rows.values(), (same) => [
      ...cellsOf(same[0]!),
      same.map(({ operation }) => operation).join(','),
    ]),
  )
}

function cellsOf({ principal, permission, resourceType, resourceName, patternType, host }: Acl): string[] {
  return [principal, permission, resourceType, resourceName, patternType, host]
}
