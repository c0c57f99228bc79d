/**
 * The bank's three applications, each with its own login. They know nothing of backups, and run until they are killed.
 * Arguments: bootstrap, the authority's file, the last transfer.
 */
import { readFileSync } from 'node:fs'
import { type ClientOptions, json } from '@millrace/client'
import { Consumer, store } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { type BankEvent, entries, entriesOf, PASSWORDS, progress, totals } from './bank.ts'

const [bootstrap, authority, last] = process.argv.slice(2) as [string, string, string]
const balances = store('balances', json<number>())

function login(username: keyof typeof PASSWORDS): ClientOptions {
  const sasl = { mechanism: 'scram-sha-512', username, password: PASSWORDS[username] } as const
  return { bootstrap, tls: { ca: readFileSync(authority, 'utf8') }, sasl }
}

function report(event: BankEvent): void {
  console.log(JSON.stringify(event))
}

/** Goes on after the transfer that the table names. Before every fourth one, it aborts a copy of it. */
async function shop(): Promise<void> {
  await using producer = new Producer({ ...login('shop'), transactionalId: 'shop-1' })
  await using consumer = new Consumer(login('shop'))
  await using table = consumer.table(progress)
  await table.caughtUp
  const resumed = table.get('last') ?? 0
  report({ kind: 'resumed', transfer: resumed })
  const refusal = new Error('abort')
  const book = (transfer: number, isAborted: boolean): Promise<void> =>
    producer.transaction(async (tx) => {
      await Promise.all(entriesOf(transfer).map((entry) => tx.send(entries, entry)))
      await tx.send(progress, { key: 'last', value: transfer })
      if (isAborted) throw refusal
    })
  for (let transfer = resumed + 1; transfer <= Number(last); transfer++) {
    if (transfer % 4 === 0)
      await book(transfer, true).catch((error: unknown) => {
        if (error !== refusal) throw error
      })
    await book(transfer, false)
    report({ kind: 'acknowledged', transfer })
  }
}

const bank = new Consumer({ ...login('bank'), group: 'bank', groupInstanceId: 'bank-1' }).transform(
  entries,
  ({ key, value: { transfer, cents } }, output, { state }) => {
    const balance = (state.get(balances) ?? 0) + cents
    state.set(balances, balance)
    output.send(totals, { key, value: { transfer, balance } })
  },
  { stores: [balances] },
)

const auditor = new Consumer({
  ...login('audit'),
  group: 'audit',
  groupInstanceId: 'audit-1',
  commitIntervalMs: 100,
})
const audit = auditor.run(entries, ({ partition, offset }) => report({ kind: 'audited', partition, offset }))

await Promise.all([shop(), bank.done, audit.done])
