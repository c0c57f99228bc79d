/** Sequences work that is usually synchronous, without the cost of a promise in that case. */

export type MaybeAsync<Value> = Value | PromiseLike<Value>

export function isThenable<Value>(result: MaybeAsync<Value>): result is PromiseLike<Value> {
  return typeof (result as PromiseLike<unknown> | null | undefined)?.then === 'function'
}

export function andThen<Value, Result>(
  first: MaybeAsync<Value>,
  next: (value: Value) => MaybeAsync<Result>,
): MaybeAsync<Result> {
  return isThenable(first) ? Promise.resolve(first).then(next) : next(first)
}

export function eachInOrder<Item>(
  items: readonly Item[],
  handle: (item: Item, index: number) => unknown,
  from = 0,
): unknown {
  for (let index = from; index < items.length; index++) {
    const result = handle(items[index]!, index)
    if (isThenable(result)) return Promise.resolve(result).then(() => eachInOrder(items, handle, index + 1))
  }
  return undefined
}
