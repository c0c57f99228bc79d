import { inspect } from 'node:util'
import { type Logger, onClientEvent } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished } from 'vitest'
import { simulate } from '../../src/index.ts'

it("the log gets no more of a handler's error than its dead letter, and handler-error gets all", () =>
  simulate({ seed: 1 }, async (sim) => {
    const lines: unknown[] = []
    const note = (...line: unknown[]): void => void lines.push(line)
    const log: Logger = { debug: note, info: note, warn: note, error: note }
    const cause = Object.assign(new Error('status 401'), { headers: { authorization: 'canary' } })
    const error = Object.assign(new TypeError(`no credit ${'.'.repeat(5000)} canary`, { cause }), {
      body: 'canary',
    })
    const reported: unknown[] = []
    onTestFinished(onClientEvent('handler-error', (event) => reported.push(event.error)))
    await using producer = new Producer({ bootstrap: sim.bootstrap })
    await producer.send('orders', { value: 'a' })
    await using consumer = new Consumer({ bootstrap: sim.bootstrap, group: 'billing', log })
    consumer.run('orders', () => Promise.reject(error), { from: 'earliest', onFailure: 'dead-letter' })
    await sim.waitForRecords('dlq.billing', 1, { timeoutMs: 600_000 })
    const text = inspect(lines, {
      depth: Infinity,
      showHidden: true,
      maxStringLength: null,
      maxArrayLength: null,
    })
    expect(text).toContain("name: 'TypeError'")
    expect(text).not.toContain('canary')
    expect(reported[0]).toBe(error)
  }))
