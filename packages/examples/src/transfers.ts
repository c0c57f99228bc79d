/**
 * Transfers: workers turn each transfer into a debit and a credit, and are killed in the middle of their work. Their
 * successors handle some transfers again, yet each entry is stored once, and the bank ends with the same sum.
 */
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { Consumer, json, Producer, string, topic } from 'millrace'
import { exampleCluster } from './cluster.ts'

interface Transfer {
  readonly from: string
  readonly to: string
  readonly euros: number
}

/** What the workers need to know. */
interface Bank {
  readonly bootstrap: string
  readonly group: string
  readonly transfers: string
  readonly entries: string
}

const ACCOUNTS = ['Ada', 'Grace', 'Linus', 'Barbara', 'Edsger']
const OPENING_EUROS = 10_000
const TRANSFERS = 1000
const KILLS = 4
/** A worker is killed when it has begun this many transfers. */
const LIFE_TRANSFERS = 120

const transfersOf = (bank: Bank) => topic(bank.transfers, { key: string(), value: json<Transfer>() })
const entriesOf = (bank: Bank) => topic(bank.entries, { key: string(), value: json<number>() })

/** The program of a worker's process. */
async function work(bank: Bank, name: string): Promise<void> {
  const entries = entriesOf(bank)
  // With a name, a restarted worker gets its partitions back at once.
  await using consumer = new Consumer({ bootstrap: bank.bootstrap, group: bank.group, groupInstanceId: name })
  process.once('disconnect', () => process.exit())
  await consumer.transform(transfersOf(bank), async ({ value: { from, to, euros } }, output) => {
    output.send(entries, { key: from, value: -euros })
    process.send!('debited')
    await delay(3) // a kill here would destroy money, without a transaction
    output.send(entries, { key: to, value: euros })
  }).done
}

export async function transfers(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const bank: Bank = {
    bootstrap,
    group: cluster.groupName('bank'),
    transfers: await cluster.createTopic('transfers', 4),
    entries: await cluster.createTopic('entries', 4),
  }
  const planned = Array.from({ length: TRANSFERS }, (_, index) => transferAt(index))
  await using producer = new Producer({ bootstrap })
  await producer.sendMany(
    transfersOf(bank),
    planned.map((value) => ({ key: value.from, value })),
  )
  print(
    `${ACCOUNTS.length} accounts hold €${ACCOUNTS.length * OPENING_EUROS}. Two workers carry out ${TRANSFERS} transfers.\n`,
  )

  await using consumer = new Consumer({ bootstrap })
  const workers = new Workers(bank, print)
  try {
    const committed = consumer.read(entriesOf(bank), { from: 'earliest', signal: workers.failed }).messages()
    for (let count = 0; count < 2 * TRANSFERS; count++) await committed.next()
    await committed.return?.()
  } finally {
    await workers.stop()
  }

  const entries = await Array.fromAsync(consumer.read(entriesOf(bank), { from: 'earliest', until: 'end' }))
  print(`\nThe handler was called ${workers.calls} times, and ${entries.length} entries are stored.\n`)
  const balances = ACCOUNTS.map((account) => {
    const euros = OPENING_EUROS + sum(entries.filter(({ key }) => key === account).map(({ value }) => value))
    const moved = (side: 'from' | 'to'): number =>
      sum(planned.filter((each) => each[side] === account).map((each) => each.euros))
    const due = OPENING_EUROS + moved('to') - moved('from')
    print(`  ${account.padEnd(8)} €${String(euros).padEnd(6)} ${euros === due ? '✓' : `✗ should be €${due}`}`)
    return euros
  })
  print(`\nAfter ${workers.kills} kills, the accounts hold €${sum(balances)}.`)
}

/** Starts two workers, kills them now and then, and starts them again. */
class Workers {
  calls = 0
  kills = 0
  readonly #bank: Bank
  readonly #print: (line: string) => void
  readonly #running = new Map<string, ChildProcess>()
  readonly #failing = new AbortController()

  constructor(bank: Bank, print: (line: string) => void) {
    this.#bank = bank
    this.#print = print
    for (const name of ['worker-1', 'worker-2']) this.#start(name)
  }

  /** Aborts if a worker ends by itself. */
  get failed(): AbortSignal {
    return this.#failing.signal
  }

  async stop(): Promise<void> {
    const children = [...this.#running.values()]
    this.#running.clear()
    await Promise.all(children.filter((child) => child.kill('SIGKILL')).map((child) => once(child, 'exit')))
  }

  #start(name: string): void {
    const child = fork(import.meta.filename, [JSON.stringify(this.#bank), name], {
      execArgv: ['--conditions=source'],
    })
    this.#running.set(name, child)
    let begun = 0
    child.on('message', () => {
      this.calls++
      if (++begun !== LIFE_TRANSFERS || this.kills === KILLS) return
      this.kills++
      child.kill('SIGKILL')
      this.#print(`  kill -9 ${name}, in the middle of its work`)
    })
    child.once('exit', (code) => {
      if (!child.killed) this.#failing.abort(new Error(`${name} has ended with code ${code}`))
      else if (this.#running.has(name)) this.#start(name)
    })
  }
}

function transferAt(index: number): Transfer {
  const from = index % ACCOUNTS.length
  const to = (from + 1 + (index % 3)) % ACCOUNTS.length
  return { from: ACCOUNTS[from]!, to: ACCOUNTS[to]!, euros: 1 + ((index * 37) % 97) }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((one, other) => one + other, 0)
}

if (import.meta.main) {
  const [bank, name] = process.argv.slice(-2)
  await (process.send === undefined ? transfers() : work(JSON.parse(bank!) as Bank, name!))
}
