import { Producer } from '@millrace/producer-client'
import { expectTypeOf, it } from 'vitest'
import { Consumer, json, string, topic } from '../src/index.ts'

const orders = topic('orders', { key: string(), value: json<{ cents: number }>() })
const totals = topic('totals', { key: string(), value: json<number>() })
const consumer = new Consumer({ bootstrap: '', group: 'billing' })

it('types the input and the output of a transform', () => {
  consumer.transform(orders, ({ key, value }, output) => {
    expectTypeOf(value).toEqualTypeOf<{ cents: number }>()
    output.send(totals, { key, value: value.cents })
    // @ts-expect-error the topic holds numbers
    output.send(totals, { key, value })
  })
})

it("types a transaction's records and result", () => {
  const result = new Producer({ bootstrap: '' }).transaction(async (tx) => {
    tx.addOffsets(consumer.subscribe(orders).offsets())
    // @ts-expect-error the topic holds numbers
    await tx.send(totals, { key: 'ada', value: 'one' })
    return 1
  })
  expectTypeOf(result).toEqualTypeOf<Promise<number>>()
})
