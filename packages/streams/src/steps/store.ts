/** Declares a store. */
import { type OptionTable, withDefault } from '@millrace/base'
import { ConfigError, registrationOf, resolveOptions } from '@millrace/client'
import type { JsonSerde, Serde } from '@millrace/client'
import type { Store } from '@millrace/handlers'
import { durationOrInfinity } from './option-checks.ts'

const NAME = /^[A-Za-z0-9][\w-]{0,63}$/

const STORE_OPTIONS = { ttlMs: withDefault(durationOrInfinity(1), Infinity) } satisfies OptionTable<
  Parameters<typeof store>[2] & object
>

/**
 * Declares a store: one value for each key, which a transform reads and changes through `state`. With `json()`, values may
 * also contain Date, Set, Map, bigint and bytes. With `ttlMs`, a value expires that long after it was set, in event time.
 *
 * @throws ConfigError
 * @example
 * ```ts
 * const balances = store('balances', json<number>())
 * consumer.transform(transfers, ({ value }, output, { state }) => {
 *   state.set(balances, (state.get(balances) ?? 0) + value.cents)
 * }, { stores: [balances] })
 * ```
 */
export function store<Value, Input = Value, Whole = unknown>(
  name: string,
  serde: (Serde<Value, Input> | JsonSerde<NoInfer<Value>>) & { readonly '~value'?: Whole },
  options?: { readonly ttlMs?: number | undefined },
): unknown extends Whole ? Store<Value, Input> : Store<Whole>
export function store(
  name: string,
  serde: Serde<unknown, never>,
  options: { readonly ttlMs?: number | undefined } = {},
): Store<unknown, never> {
  const { ttlMs } = resolveOptions('store', STORE_OPTIONS, options)
  if (typeof name !== 'string' || !NAME.test(name))
    throw new ConfigError(
      `a store's name has up to 64 ASCII letters, digits, '_' and '-', and begins with a letter or digit; ${JSON.stringify(name)} does not`,
    )
  requireStoreSerde(`the store ${name}`, serde)
  return { name, serde, ttlMs }
}

/** @throws ConfigError */
export function requireStoreSerde(what: string, serde: Serde<unknown, never> | undefined): void {
  if (typeof serde?.encode !== 'function' || typeof serde.decode !== 'function')
    throw new ConfigError(`${what} needs a serde, such as json()`)
  if (registrationOf(serde) !== undefined)
    throw new ConfigError(
      `${what} can't use a schema registry, because state is read without waiting: use json(), with a schema if you like`,
    )
}
