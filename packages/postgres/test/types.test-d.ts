import type { PGlite } from '@electric-sql/pglite'
import type pg from 'pg'
import { json, string, topic } from '@millrace/client'
import { once, Outbox } from '../src/index.ts'

declare const pool: pg.Pool
declare const client: pg.PoolClient
declare const db: PGlite
const outbox = new Outbox({ name: 'shop' })
const payments = topic('payments', { key: string(), value: json<{ cents: number }>() })
const payment = { key: 'a', value: { cents: 1 } }

await outbox.send(client, payments, payment)
await outbox.send(db, 'raw', { value: 'a' })
await db.transaction((sql) => outbox.schedule(sql, payments, payment, { delayMs: 1 }))
// @ts-expect-error A pool would leave the transaction.
await outbox.send(pool, payments, payment)
// @ts-expect-error The topic's types apply.
await outbox.send(client, payments, { key: 'a', value: { cents: '1' } })

outbox.relay({ bootstrap: 'host', pool })
outbox.relay({ bootstrap: 'host', pool: db })
// @ts-expect-error A single client would share the application's transactions.
outbox.relay({ bootstrap: 'host', pool: client })

await once(pool, 'key', async (sql) => (await sql.query<{ id: number }>('SELECT 1')).rows[0]?.id)
await once(db, 'key', async (sql) => (await sql.query<{ id: number }>('SELECT 1')).rows[0]?.id)
