/** Finds the properties of an object that Avro or Protobuf can't store. Serdes and tools reject them. */
import { nearestName } from '@millrace/base'

type Properties = Readonly<Record<string, unknown>>

/** This limit matters for objects whose keys are data. */
const SHOWN_LENGTH_MAX = 100

/** Returns a function that finds the first property that is not a field. Methods and undefined hold no data. */
export function unknownPropertyFinder(fields: readonly string[]): (value: Properties) => string | undefined {
  // Keys of an object are interned strings, which V8 compares by address.
  const names = fields.flatMap((name) => Object.keys({ [name]: null }))
  const known = new Set(names)
  return (value) => {
    let position = 0
    for (const key in value) {
      if (key === names[position++] || known.has(key)) continue
      if (value[key] !== undefined && typeof value[key] !== 'function') return key.slice(0, SHOWN_LENGTH_MAX)
    }
    return undefined
  }
}

export function unknownPropertyRemedy(key: string, fields: readonly string[]): string {
  const nearest = nearestName(key, fields)
  return nearest === null ? 'remove it, or add it to the schema' : `did you mean ${nearest}?`
}

/** Describes an entry that a map would lose, because only own properties are stored. */
export function findInheritedEntry(map: object): string | undefined {
  let prototype = Object.getPrototypeOf(map) as object | null
  // The last test recognizes the `Object.prototype` of another realm, as under Jest.
  while (prototype !== Object.prototype && prototype !== null && !Object.hasOwn(prototype, 'isPrototypeOf')) {
    for (const key of Object.getOwnPropertyNames(prototype)) {
      const property = Object.getOwnPropertyDescriptor(prototype, key)!
      const isData =
        property.enumerable && property.value !== undefined && typeof property.value !== 'function'
      if ((isData || property.get !== undefined) && !Object.hasOwn(map, key))
        return `the getter or inherited property ${JSON.stringify(key.slice(0, SHOWN_LENGTH_MAX))} would be lost: copy it to a plain object`
    }
    prototype = Object.getPrototypeOf(prototype) as object | null
  }
  return undefined
}
