import { type Consumer, json, string, topic } from '@millrace/consumer-client'
import { expectTypeOf } from 'vitest'
import { webhook } from '../src/index.ts'

declare const consumer: Consumer
const endpoint = { url: 'https://shop.example', secret: '' }
const orders = topic('orders', { key: string(), value: json<{ cents: number }>() })

consumer.run(['orders', /^refunds/], webhook(endpoint), { concurrency: 1 })
consumer.run(
  orders,
  webhook({ ...endpoint, body: ({ value }) => expectTypeOf(value).toEqualTypeOf<{ cents: number }>() }),
)
consumer.run(
  'orders',
  webhook({ ...endpoint, body: ({ value }) => expectTypeOf(value).toEqualTypeOf<Buffer | null>() }),
)
