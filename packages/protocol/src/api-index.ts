/** The names of the declared APIs, as a list and by key. */
import { apis } from './api-list.ts'

type Apis = typeof apis

/** In the order of their keys. */
export const apiNames: (keyof Apis)[] = []
const nameByKey: (keyof Apis | undefined)[] = []
addApis(apis)

export function apiNameOf(key: number): keyof Apis | undefined {
  return nameByKey[key]
}

/**
 * The package `millrace` lists only the producer's APIs, and its other chunks add the rest.
 * @public for the module that scripts/bundling/producer-apis.ts generates
 */
export function addApis(added: Partial<Apis>): void {
  Object.assign(apis, added)
  for (const { key, name } of Object.values(added)) nameByKey[key] = name
  apiNames.splice(0, Infinity, ...nameByKey.filter((name) => name !== undefined))
}
