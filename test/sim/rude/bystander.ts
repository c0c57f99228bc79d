/** An application without a group beside the members: an endless `read` and a table, with default limits, for the whole run. */
import type { Env } from '@millrace/base'
import { Consumer, type Reader, string, type Table, topic } from '@millrace/consumer-client'
import { codeOf, nameOf } from './judge.ts'
import { placeOf, quietLog, type Run } from './rude-member.ts'
import { sleep, within } from './stage.ts'

export class Bystander {
  warnings = 0
  readonly reader: Reader<Buffer | null, Buffer | null>
  readonly #run: Run
  readonly #env: Env
  readonly #consumer: Consumer
  readonly #table: Table<string, string, string>
  readonly #seen = new Set<string>()

  constructor(run: Run, env: Env) {
    this.#run = run
    this.#env = env
    const client = { bootstrap: run.stage.bootstrap, env, log: quietLog(() => (this.warnings += 1)) }
    this.#consumer = new Consumer({ ...client, offsetReset: 'earliest' })
    this.reader = this.#consumer.read(run.topic, { from: 'earliest' })
    this.#table = this.#consumer.table(topic(run.topic, { key: string(), value: string() }))
    this.#table.caughtUp.catch((error: unknown) =>
      run.judge.violate('C7', `the table failed: ${String(error)}`),
    )
    void this.#read()
  }

  /** Both must have every record of the present topic, and the table nothing of a deleted one. */
  async checkAndClose(): Promise<void> {
    const { judge } = this.#run
    const unread = () => judge.acknowledged.find(({ value }) => !this.#seen.has(value))
    const absent = () => judge.acknowledged.find(({ value }) => !this.#table.has(value))
    try {
      await within(this.#env, this.#run.stage.patienceMs, () => (unread() ?? absent()) === undefined)
      const missing = unread() ?? absent()
      if (missing !== undefined)
        judge.violate(
          judge.isStrict ? 'C1' : 'C7',
          `${unread() ? 'read' : 'the table'} lacks ${nameOf(missing)}`,
        )
      for (const [key] of this.#table)
        if (!key.startsWith(`${judge.generation}/`))
          judge.violate('C1', `the table has ${key} of a deleted topic`)
    } catch (error) {
      judge.violate('C7', `the table threw ${String(error)}`)
    }
    void judge.call('close() of the bystander', this.#consumer.close())
  }

  /** A name that no topic can have must end the loop with an error. */
  async checkImpossibleName(): Promise<void> {
    const { stage, judge, topic: group } = this.#run
    const client = { bootstrap: stage.bootstrap, env: this.#env, log: quietLog(() => {}) }
    const consumer = new Consumer({ ...client, group: `${group}-impossible` })
    let hasThrown = false
    const first = async () => await consumer.subscribe('no such name!').messages().next()
    first().catch(() => (hasThrown = true))
    if (!(await within(this.#env, 15_000, () => hasThrown)))
      judge.violate('C8', 'subscribe waits for a topic with an impossible name')
    void judge.call('close() after an impossible name', consumer.close())
  }

  async #read(): Promise<void> {
    const { judge } = this.#run
    try {
      for await (const message of this.reader) {
        const place = placeOf(message)
        if (this.#seen.has(place.value)) judge.violate('C2', `read gave ${nameOf(place)} again`)
        this.#seen.add(place.value)
        if (place.offset % 50 !== 49) continue
        this.reader.pause()
        await sleep(this.#env, 200)
        this.reader.resume()
      }
    } catch (error) {
      if (codeOf(error) !== 'CLOSED') judge.violate('C7', `read threw ${String(error)}`)
    }
  }
}
