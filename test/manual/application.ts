/**
 * What the fragments in the manual take from the reader's application. It is compiled beside them, and never runs.
 * Nothing here is `any`, which would turn the check off.
 */
import type { Server } from 'node:http'
import type { Writable } from 'node:stream'
import type { Feed } from '@millrace/feed'
import type { SchemaRegistry } from '@millrace/schemas'
import { json, store, string, topic } from 'millrace'
import type { Admin, Consumer, MessageOf, Producer, Transaction } from 'millrace'
import { z } from 'zod'

export { createWriteStream } from 'node:fs'
export { createGzip } from 'node:zlib'
export { Kafka } from '@millrace/kafkajs'
export { NestFactory } from '@nestjs/core'
export { expect, test } from 'vitest'
export { z }

export interface Order {
  readonly cents: number
  readonly isPaid: boolean
}
interface Flight {
  readonly origin: string
  readonly delay: number
  readonly departedAt: number
}

// Topics and schemas
const of = <Value>() => topic('other', { key: string(), value: json<Value>() })
export const orders = topic('orders', { key: string(), value: json<Order>() })
export const payments = topic('payments', { key: string(), value: json<{ method: string }>() })
export const flights = of<Flight>()
export const trips = of<Flight>()
export const clicks = of<{ page: string }>()
export const transfers = of<{ cents: number }>()
export const pricesTopic = of<number>()
export const reports = topic('reports', { value: json() })
export const entries = of<number>()
const untyped = of<unknown>()
export {
  untyped as cancellations,
  untyped as counts,
  untyped as emails,
  untyped as invoices,
  untyped as paid,
  untyped as reminders,
  untyped as results,
}
export const balances = store('balances', json<number>())
export const flightSchema = z.object({ origin: z.string(), delay: z.number() })
export const profileSchema = z.object({ name: z.string() })
export const OrderSchema = { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] } as const
export const Customer = {
  type: 'record',
  name: 'shop.Customer',
  fields: [{ name: 'name', type: 'string' }],
} as const

// Clients, and what they return
export declare const bootstrap: string
export declare const admin: Admin
export declare const consumer: Consumer
export declare const producer: Producer
export declare const feed: Feed<string, Order, string>
export declare const registry: SchemaRegistry
export declare const tx: Transaction
export declare const message: MessageOf<typeof flights>
export const reader = consumer.subscribe(flights)
export const run = consumer.transform(transfers, () => {}, { stores: [balances] })

// The application's own values and functions
export declare const connectionString: string
export declare const password: string
export declare const value: string
export declare const chunks: string[]
export declare const rows: Flight[]
export declare const customers: { has(id: string): Promise<boolean> }
export declare const pool: { query(sql: string): Promise<unknown> }
export declare const server: Server
export declare const sink: Writable
export declare class AppModule {}

type Work = (...inputs: unknown[]) => Promise<void>
export declare const bill: (...inputs: unknown[]) => Promise<string>
export declare const charge: Work, checkFunds: Work, insert: Work, refund: Work, save: Work, send: Work
export declare const runBilling: Work, runMyApplication: Work, sendOrder: Work, sendOrders: Work
export declare const main: Work, task: Work
export declare const startBilling: (bootstrap: string) => Promise<AsyncDisposable>
export declare const userIdOf: (request: Request) => Promise<string>
export declare const fetchToken: () => Promise<string>
export declare const load: () => Promise<string>
export declare const invoiceFor: (order: Order) => object
