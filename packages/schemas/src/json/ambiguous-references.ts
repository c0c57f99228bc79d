import { posix } from 'node:path'
import type { SchemaSource } from '@millrace/registry'
import { SchemaDocuments } from '@millrace/schema-formats/json'
import { declaredNameOf } from '../declared-name.ts'

/**
 * A serde's `references` may be named as their `$ref`s are written. This throws if one of them then stands for different paths, such
 * as `id.json` and `customer/id.json`, because one of those files was probably left out.
 */
export function rejectAmbiguousReferences(source: SchemaSource): void {
  if (source.links !== undefined || source.imports.length < 2) return
  const withoutId = new Set(
    source.imports.flatMap(({ name, text }) => (declaredNameOf('JSON', text) === null ? name : [])),
  )
  const firstPaths = new Map<string, string>()
  for (const [from, uses] of new SchemaDocuments(source).dependencies())
    for (const [address, name] of uses) {
      if (!withoutId.has(name) || URL.canParse(from) || URL.canParse(address) || address.startsWith('/'))
        continue
      const path = posix.join(posix.dirname(from), address)
      const first = firstPaths.get(name) ?? path
      firstPaths.set(name, first)
      if (first !== path)
        throw new TypeError(
          `the reference ${name} is used for both ${first} and ${path}: add each to references under its path`,
        )
    }
}
