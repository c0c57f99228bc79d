/** Finds what a map loses because only an object's own properties are stored. A prototype may hold defaults, so this only warns. */
import type { Warn } from '@millrace/client'

/** Returns a check that warns once. @param at names the field */
export function inheritedEntryCheck(at: string, warn: Warn): (map: object) => void {
  let hasWarned = false
  return (map) => {
    const key = hasWarned ? undefined : findInheritedKey(map)
    if (key === undefined) return
    hasWarned = true
    warn(
      `${at} has the getter or inherited property ${JSON.stringify(key.slice(0, 100))}, which is not stored: copy it to a plain object`,
    )
  }
}

function findInheritedKey(map: object): string | undefined {
  let prototype = Object.getPrototypeOf(map) as object | null
  // The last test recognizes the `Object.prototype` of another realm, as under Jest.
  while (prototype !== Object.prototype && prototype !== null && !Object.hasOwn(prototype, 'isPrototypeOf')) {
    for (const key of Object.getOwnPropertyNames(prototype)) {
      const property = Object.getOwnPropertyDescriptor(prototype, key)!
      const isData =
        property.enumerable && property.value !== undefined && typeof property.value !== 'function'
      if ((isData || property.get !== undefined) && !Object.hasOwn(map, key)) return key
    }
    prototype = Object.getPrototypeOf(prototype) as object | null
  }
  return undefined
}
