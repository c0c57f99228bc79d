/** Real applications of each sort, which run until they have something to lose, and then stop. */
import { Admin, json, string, topic } from '@millrace/client'
import { Consumer, store, stream } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, vi } from 'vitest'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { callCli } from './run-cli.ts'

const HOUR_MS = 3_600_000
const fail = () => Promise.reject(new Error('no'))
const numbers = (name: string) => topic(name, { key: string(), value: json<number>() })

/** Unlike `expect.poll`, this also works in a hook. */
const until = (read: () => Promise<unknown>, expected: unknown) =>
  vi.waitFor(async () => expect(await read()).toEqual(expected), { timeout: WAIT_MS })

/** Each sort counts the records of `GROUP-in` by key, and writes the counts to `GROUP-out`. */
const COUNTERS = {
  transform(consumer: Consumer, group: string) {
    const counts = store('counts', json<number>())
    const count = ({ key }, output, { state }) => {
      state.set(counts, (state.get(counts) ?? 0) + 1)
      output.send(numbers(`${group}-out`), { key, value: state.get(counts) })
    }
    return consumer.transform(numbers(`${group}-in`), count, { stores: [counts], from: 'earliest' })
  },
  aggregate: (consumer: Consumer, group: string) =>
    consumer.aggregate(numbers(`${group}-in`), {
      ...{ from: 'earliest', by: ({ key }) => key, window: { sizeMs: 1e13 }, emit: 'updates' },
      ...{ initial: () => 0, add: (sum) => sum + 1, to: `${group}-out` },
    }),
  pipeline: (consumer: Consumer, group: string) =>
    consumer.pipeline(
      stream(numbers(`${group}-in`))
        .keyBy('key', ({ key }) => key)
        .aggregate('count', {
          window: { sizeMs: 1e13 },
          emit: 'updates',
          initial: () => 0,
          add: (sum) => sum + 1,
        })
        .to(`${group}-out`),
      { from: 'earliest' },
    ),
}

export type Counter = keyof typeof COUNTERS

export class ApplicationRig {
  readonly bootstrap: string
  readonly admin: Admin
  readonly producer: Producer
  readonly consumer: Consumer

  constructor(bootstrap: string) {
    this.bootstrap = bootstrap
    this.admin = new Admin({ bootstrap })
    this.producer = new Producer({ bootstrap })
    this.consumer = new Consumer({ bootstrap })
  }

  cli(line: string) {
    const option = line.startsWith('kafka-tool') ? '--bootstrap-server' : '--bootstrap'
    return callCli([...line.split(' '), option, this.bootstrap])
  }

  async succeeds(line: string) {
    const result = await this.cli(line)
    expect(result.code, result.stderr).toBe(0)
    return result
  }

  /** Runs the commands that a message names between backticks, of which the first begins with `start`. */
  async follow(message: string, start: string): Promise<void> {
    const [, commands] = new RegExp(`\`(millrace ${start}[^\`]*)\``).exec(message)!
    for (const command of commands!.split(' && ')) await this.succeeds(command.slice('millrace '.length))
  }

  async topics(part: string): Promise<string[]> {
    return (await this.admin.listTopics()).map(({ name }) => name).filter((name) => name.includes(part))
  }

  async create(...names: string[]): Promise<void> {
    await this.admin.createTopics(
      names.map((name) => ({ name, partitions: 2 })),
      { ifNotExists: true },
    )
  }

  async send(group: string, keys: string): Promise<void> {
    await this.create(`${group}-in`, `${group}-out`)
    await this.producer.sendMany(
      numbers(`${group}-in`),
      keys.split('').map((key) => ({ key, value: 1 })),
    )
  }

  startCounter(sort: Counter, group: string) {
    const consumer = new Consumer({ bootstrap: this.bootstrap, group })
    return { done: COUNTERS[sort](consumer, group).done, [Symbol.asyncDispose]: () => consumer.close() }
  }

  /** Sends a record for each letter of `keys`, and runs the application until its last results are the expected counts. */
  async count(sort: Counter, group: string, keys: string, expected: Record<string, number>): Promise<void> {
    await this.send(group, keys)
    await using run = this.startCounter(sort, group)
    await Promise.race([run.done, this.awaitCounts(group, expected)])
  }

  async awaitCounts(group: string, expected: Record<string, number>): Promise<void> {
    const counts = async () => {
      const read = this.consumer.read(`${group}-out`, { from: 'earliest', until: 'end' })
      const results = (await Array.fromAsync(read)).map(({ key, value }) => [
        String(key),
        JSON.parse(String(value)),
      ])
      return Object.fromEntries(results.map(([key, result]) => [key, result.value ?? result]))
    }
    await until(counts, expected)
  }

  /** Leaves a message in `retry.GROUP.3600000`. */
  async retry(group: string): Promise<void> {
    await this.send(group, 'a')
    await using consumer = new Consumer({ bootstrap: this.bootstrap, group })
    consumer.run(`${group}-in`, fail, { from: 'earliest', retry: { attempts: 1, delaysMs: [HOUR_MS] } })
    await until(
      async () =>
        (await this.cli(`consume retry.${group}.${HOUR_MS} --from earliest --exit-at-end`)).stdout !== '',
      true,
    )
  }

  /** Leaves a paused queue with a job that waits for its retry. */
  async queue(group: string): Promise<void> {
    await this.send(group, 'a')
    {
      await using consumer = new Consumer({ bootstrap: this.bootstrap, group })
      consumer.work(`${group}-in`, fail, { from: 'earliest', retry: { attempts: 2, backoffMs: HOUR_MS } })
      await until(() => this.scheduledCount(`retry.${group}.jobs.${group}-in`), 1)
    }
    // A pause that creates its topic waits several seconds for the workers.
    const control = {
      name: `retry.${group}.control`,
      partitions: 1,
      configs: { 'cleanup.policy': 'compact' },
    }
    await this.admin.createTopics([control], { ifNotExists: true })
    await this.succeeds(`queue pause ${group} ${group}-in`)
  }

  /** Leaves the messages in the scheduler's stores. */
  async schedule(target: string, ...ids: string[]): Promise<void> {
    await this.create(target)
    for (const id of ids) await this.producer.schedule(target, { value: id }, { id, delayMs: HOUR_MS })
    await using consumer = new Consumer({ bootstrap: this.bootstrap })
    const run = consumer.runScheduler(target)
    const unread = async () => (await this.consumer.scheduled(target).status()).unread
    await Promise.race([run.done, run.ready.then(() => until(unread, 0))])
  }

  async scheduledCount(target: string): Promise<number> {
    return (await this.consumer.scheduled(target).status()).count
  }

  async close(): Promise<void> {
    for (const client of [this.consumer, this.producer, this.admin]) await client.close()
  }
}
