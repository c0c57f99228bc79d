/** 400 MB in a topic of their own: the backlog of a restart, and the data that scaling moves. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { Login } from './traffic.ts'

/** Its 72 replicas don't divide evenly among five brokers. */
export const BULK = { name: 'bulk', partitions: 24 }
export const BULK_BYTES = 400e6
const VALUE = randomBytes(100_000)
const RECORDS = BULK_BYTES / VALUE.length
const PARTITIONS = Array.from({ length: BULK.partitions }, (_, partition) => partition)

export class Bulk {
  readonly #login: Login
  #written = 0

  constructor(login: Login) {
    this.#login = login
  }

  /** Writes the records, unless an earlier step has. */
  async fill(): Promise<void> {
    if (this.#written > 0) return
    await using producer = new Producer(this.#login)
    await Promise.all(
      PARTITIONS.map(async (partition) => {
        for (let index = partition; index < RECORDS; index += BULK.partitions) {
          await producer.send(BULK.name, { partition, key: String(index), value: VALUE })
          this.#written += 1
        }
      }),
    )
  }

  /** Reads all records back. @returns their bytes. @throws if one is missing, changed or out of place */
  async verify(): Promise<number> {
    await using consumer = new Consumer(this.#login)
    const all = PARTITIONS.map(
      (partition) => ({ topic: BULK.name, partition, from: 'earliest', until: 'end' }) as const,
    )
    let read = 0
    for await (const { partition, offset, key, value } of consumer.assign(all)) {
      assert.equal(String(key), String(offset * BULK.partitions + partition))
      assert.ok(VALUE.equals(value!), `the value at ${offset} of partition ${partition} has changed`)
      read += 1
    }
    assert.equal(read, this.#written)
    return read * VALUE.length
  }
}
