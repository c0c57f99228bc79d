/** Implements an interface whose methods take one argument: with those in `own`, and by calling `target` for all others. */
export function forwardCalls<Calls extends object>(
  target: { call(name: never, argument: never): unknown },
  own: Partial<Calls> = {},
): Calls {
  return new Proxy(own, {
    get: (_, name) =>
      // With a method `then`, the object would count as a promise.
      name in own || name === 'then'
        ? own[name as keyof Calls]
        : (argument: never) => target.call(name as never, argument),
  }) as Calls
}
