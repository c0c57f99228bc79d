/** Runs the examples of docs/build/transactions.md in virtual time, and checks what the page says. */
import { readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import { Admin, MillraceError } from '@millrace/client'
import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { withInvoices } from '../../../handlers/test/transform/transform-rig.ts'

const page = readFileSync(join(import.meta.dirname, '../../../../docs/build/transactions.md'), 'utf8')
const blocks = Array.from(page.matchAll(/^```ts\n(.*?)\n```$/gms), ([, code]) =>
  code.replace(/^import .*/, ''),
)
// test/integration/opening-programs.test.ts runs the first block. The others use its topics.
const [OPENING, TRANSFORM, TRANSACTION, OFFSETS, FENCE] = blocks
const TOPICS = OPENING.match(/^const \w+ = topic\(.*/gm).join('\n')

function withBank(test) {
  return withInvoices(async (rig) => {
    const { sim, producer } = rig
    await Promise.all(['transfers', 'entries'].map((name) => sim.createTopic(name)))
    const play = (code, names = {}) => {
      const scope = {
        Admin,
        Consumer,
        MillraceError,
        Producer,
        json,
        string,
        topic,
        bootstrap: sim.bootstrap,
        ...names,
      }
      const program = stripTypeScriptTypes(`(async () => {${TOPICS}\n${code}\n})()`)
      return compileFunction(`return ${program}`, Object.keys(scope))(...Object.values(scope))
    }
    const transfer = (cents) =>
      producer.send('transfers', { key: 'ada', value: JSON.stringify({ to: 'grace', cents }) })
    const entries = async (count) => {
      await sim.waitForRecords('entries', count)
      await sim.sleep(1000)
      return (await sim.records('entries')).map(({ key, value }) => `${key} ${value}`)
    }
    await test({ ...rig, play, transfer, entries })
  })
}

it('has a test for each example', () => expect(blocks).toHaveLength(5))

it('gives each transfer both entries, or a dead letter', () =>
  withBank(async ({ sim, play, transfer, entries, letters }) => {
    for (const cents of [5, 0, 7]) await transfer(cents)
    sim.start('bank', () => play(TRANSFORM))
    expect(await entries(4)).toEqual(['ada -5', 'grace 5', 'ada -7', 'grace 7'])
    expect(await letters('dlq.bank')).toHaveLength(1)
  }))

it('writes both entries or none', () =>
  withBank(async ({ sim, play, entries }) => {
    const refuse = () => sim.sleep(100).then(() => Promise.reject(new Error('no funds')))
    await expect(play(TRANSACTION, { checkFunds: refuse })).rejects.toThrow('no funds')
    await play(TRANSACTION, { checkFunds() {} })
    expect(await entries(2)).toEqual(['ada -500', 'grace 500'])
  }))

it("repeats a loop's transaction after a rebalance, and not after a restart", () =>
  withBank(async ({ sim, play, transfer, entries, tap }) => {
    await transfer(5)
    tap.once('TxnOffsetCommit', (send, body) => (Object.assign(body, { generationId: 99 }), send()))
    sim.start('bank', () => play(OFFSETS))
    await entries(2)
    await sim.restart('bank')
    await transfer(7)
    expect(await entries(4)).toEqual(['ada -5', 'grace 5', 'ada -7', 'grace 7'])
    expect(tap.bodies('TxnOffsetCommit')).toHaveLength(3)
  }))

it('releases readers by fencing an old transaction', () =>
  withBank(async ({ sim, play, entries, transactional, producer }) => {
    const printed = []
    const stuck = transactional.transaction(async (tx) => {
      await tx.send('entries', { key: 'ada', value: '1' })
      await producer.send('entries', { key: 'grace', value: '2' })
      await sim.sleep(31_000)
      await play(FENCE, { console: { log: (...line) => printed.push(line) } })
    })
    await expect(stuck).rejects.toMatchObject({ code: 'PRODUCER_FENCED' })
    expect(printed).toEqual([['mine', expect.anything(), [{ topic: 'entries', partition: 0 }]]])
    expect(await entries(1)).toEqual(['grace 2'])
  }))
