/**
 * What the clients use and Node 20 lacks. The bundler calls these in place of the built-in functions, so an application's globals
 * stay as they are. Each is Node's own function where there is one. Destructuring hides those from the bundler.
 */
const { withResolvers: ownWithResolvers } = Promise as Partial<PromiseConstructor>
const { groupBy: ownMapGroupBy } = Map as Partial<MapConstructor>
const { groupBy: ownObjectGroupBy } = Object as Partial<ObjectConstructor>
const { fromAsync: ownFromAsync } = Array as Partial<ArrayConstructor>

type KeyOf<Item, Key> = (item: Item, index: number) => Key

export function withResolvers<T>(): PromiseWithResolvers<T> {
  if (ownWithResolvers !== undefined) return ownWithResolvers.call(Promise) as PromiseWithResolvers<T>
  let resolve!: PromiseWithResolvers<T>['resolve']
  let reject!: PromiseWithResolvers<T>['reject']
  const promise = new Promise<T>((...settle) => ([resolve, reject] = settle))
  return { promise, resolve, reject }
}

export function mapGroupBy<Item, Key>(items: Iterable<Item>, keyOf: KeyOf<Item, Key>): Map<Key, Item[]> {
  if (ownMapGroupBy !== undefined) return ownMapGroupBy(items, keyOf)
  const groups = new Map<Key, Item[]>()
  let index = 0
  for (const item of items) {
    const key = keyOf(item, index++)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  return groups
}

export function objectGroupBy<Item>(items: Iterable<Item>, keyOf: KeyOf<Item, PropertyKey>): object {
  if (ownObjectGroupBy !== undefined) return ownObjectGroupBy(items, keyOf)
  const groups = Object.create(null) as Record<PropertyKey, Item[]>
  let index = 0
  for (const item of items) (groups[keyOf(item, index++)] ??= []).push(item)
  return groups
}

export async function fromAsync<Item>(
  items: AsyncIterable<Item> | Iterable<Item>,
  map: KeyOf<Item, unknown> = (item) => item,
): Promise<unknown[]> {
  if (ownFromAsync !== undefined) return await ownFromAsync.call(Array, items, map as KeyOf<unknown, unknown>)
  const all: unknown[] = []
  for await (const item of items) all.push(await map(item, all.length))
  return all
}
