/** Runs of a client that may only read, on a broker with ACLs. */
import type { Consumer } from '@millrace/consumer-client'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { type Deployment, WAIT } from './deployment.ts'
import { DEAD_AT_ONCE, refuseBad } from './failures.ts'

export function permissions(current: () => Deployment): void {
  /** Creates the topic. Its second message fails. */
  async function guestOf(name: string): Promise<Consumer> {
    await current().create(name, ['good', 'bad', 'good'])
    return current().consumer(name, current().guest)
  }

  describe('a client that may only read', () => {
    beforeAll(async () => {
      const topics = ['guest-', 'dlq.guest-unwritable', 'retry.guest-unwritable', 'retry.guest-hidden']
      await current().allowGuest('read', { topics, groups: ['guest-'] })
    })

    it('can run without dead letters', async () => {
      await using consumer = await guestOf('guest-reader')
      const run = consumer.run('guest-reader', refuseBad, { retry: { backoffMs: 1 }, onFailure: 'skip' })
      await Promise.race([run.done, vi.waitUntil(() => run.status().handled === 2, WAIT)])
      await run.close()
      expect(await current().committed('guest-reader')).toBe(3)
    })

    it("fails at its start if the dead-letter topic is missing, and it can't create it", async () => {
      await using consumer = await guestOf('guest-missing')
      await expect(consumer.run('guest-missing', refuseBad, DEAD_AT_ONCE).ready).rejects.toMatchObject({
        code: 'CREATE_FAILED',
        message: expect.stringMatching(
          /dlq.guest-missing .*Create it yourself, or allow this client to create it/,
        ),
      })
      expect(await current().admin.listGroupOffsets('guest-missing')).toEqual([])
    })

    it('is told that a dead-letter topic which it may not see can exist all the same', async () => {
      await using consumer = await guestOf('guest-hidden')
      for (const name of ['dlq.guest-hidden', 'retry.guest-hidden.0']) await current().create(name)
      await expect(consumer.run('guest-hidden', refuseBad, DEAD_AT_ONCE).ready).rejects.toThrow(
        /dlq.guest-hidden does not exist or is hidden from this client.*needs to write to it/,
      )
    })

    it('stops at the message whose dead letter it may not write, and goes on once it may', async () => {
      const name = 'guest-unwritable'
      await using consumer = await guestOf(name)
      for (const topic of [`dlq.${name}`, `retry.${name}.0`]) await current().create(topic)
      const refused = consumer.run(name, refuseBad, { ...DEAD_AT_ONCE, order: 'none', concurrency: 3 })
      await expect(refused.done).rejects.toThrow(
        /offset 1 of guest-unwritable-0 .*Allow this client to describe and write to dlq.guest-unwritable/,
      )
      expect(await current().committed(name)).toBe(1)

      await current().allowGuest('write', { topics: [`dlq.${name}`] })
      const allowed = consumer.run(name, refuseBad, DEAD_AT_ONCE)
      await Promise.race([
        allowed.done,
        vi.waitUntil(async () => (await current().committed(name)) === 3, WAIT),
      ])
      // The first run had finished the message behind the bad one, and has noted that in its commit.
      expect(allowed.status()).toMatchObject({ handled: 0, deadLettered: 1 })
      expect(await current().copies(`dlq.${name}`)).toMatchObject([{ value: Buffer.from('bad') }])
    })
  })
}
