/**
 * A worker of pipeline-upgrade.systems.test.ts, with a chain of two pipelines and an aggregate.
 * Arguments: the bootstrap addresses, and the file of the package `millrace` to import.
 */
const [bootstrap, library] = process.argv.slice(2)
const { Consumer, json, store, stream, string, topic } = await import(library)

const [orders, payments, prices, balances] = ['orders', 'payments', 'prices', 'balances'].map((name) =>
  topic(name, { key: string(), value: json() }),
)
const balance = store('balance', json())
const counting = { initial: () => 0, add: (count) => count + 1 }

const billing = stream(orders)
  .filter(({ value }) => value.customer !== 'clock')
  .deduplicate('seen', { id: ({ key }) => key, withinMs: 3_600_000 })
  .join('paid', stream(payments), {
    withinMs: 2000,
    kind: 'left',
    combine: (order, payment) => ({ ...order, isPaid: payment !== null }),
  })
  .keyBy('customer', ({ value }) => value.customer)
  .joinTable('priced', prices, { combine: ({ isPaid }, price) => (isPaid ? 0 : price) })
  .process('owed', {
    stores: [balance],
    onRecord({ value }, { state, emit }) {
      state.set(balance, (state.get(balance) ?? 0) + value)
      emit(state.get(balance))
    },
  })
  .to(balances)
const visits = stream(balances)
  .aggregate('visits', { window: { gapMs: 5000 }, ...counting, merge: (one, other) => one + other })
  .to('visits')

const consumers = ['billing', 'visits', 'counts'].map((group) => new Consumer({ bootstrap, group }))
const runs = [
  consumers[0].pipeline(billing, { idleMs: Infinity }),
  consumers[1].pipeline(visits),
  consumers[2].aggregate(orders, {
    by: ({ value }) => value.customer,
    window: { sizeMs: 25_000 },
    ...counting,
    to: 'counts',
    idleMs: Infinity,
  }),
]
process.once('SIGTERM', () => void Promise.all(consumers.map((consumer) => consumer.close())))
await Promise.all(runs.map(({ ready }) => ready))
console.log('ready')
await Promise.all(runs.map(({ done }) => done))
