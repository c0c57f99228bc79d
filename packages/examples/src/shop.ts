/**
 * A shop, from the database to the browser. An order is saved together with its event, a worker sends the receipt, and the
 * page shows the order's status live. PostgreSQL (PGlite) and the broker run in this process.
 */
import { randomUUID } from 'node:crypto'
import { once as whenEmitted } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { PGlite } from '@electric-sql/pglite'
import { Feed } from '@millrace/feed'
import { once, Outbox } from '@millrace/postgres'
import { Consumer, json, string, topic } from 'millrace'
import { exampleCluster } from './cluster.ts'

interface OrderEvent {
  readonly status: 'placed' | 'receipt sent'
}

const TABLES = `CREATE TABLE orders (id uuid PRIMARY KEY, status text NOT NULL);
  CREATE TABLE effects (key text PRIMARY KEY, done_at timestamptz NOT NULL DEFAULT now());`

const PAGE = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Shop</title>
<body style="font: 18px system-ui; margin: 3em"><button>Buy a book</button><ul></ul>
<script type="module">
  document.querySelector('button').onclick = async () => {
    const { id, events } = await (await fetch('/orders', { method: 'POST' })).json()
    const line = document.querySelector('ul').appendChild(document.createElement('li'))
    const source = new EventSource(events + '&live=sse')
    source.addEventListener('data', ({ data }) => {
      const { status } = JSON.parse(data).at(-1).value
      line.textContent = 'Order ' + id.slice(0, 8) + ': ' + status
      if (status === 'receipt sent') source.close()
    })
  }
</script>`

/** @param serveUntil keeps the shop open until it aborts. Without it, the example places one order */
export async function shop(
  print: (line: string) => void = console.log,
  serveUntil?: AbortSignal,
): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const orders = topic(await cluster.createTopic('orders', 3), { key: string(), value: json<OrderEvent>() })
  const outbox = new Outbox({ name: cluster.groupName('shop') })
  await using stack = new AsyncDisposableStack()
  const database = stack.adopt(new PGlite(), (each) => each.close())
  await database.exec(TABLES + outbox.ddl())
  const relay = stack.use(outbox.relay({ bootstrap, pool: database }))
  const consumer = stack.use(new Consumer({ bootstrap, group: cluster.groupName('receipts') }))
  const feed = new Feed(consumer, orders)

  async function placeOrder(): Promise<{ id: string; events: string }> {
    // Take the cursor first, so that the page misses no event of the order.
    const [id, cursor] = [randomUUID(), await feed.cursor()]
    await database.transaction(async (sql) => {
      await sql.query("INSERT INTO orders VALUES ($1, 'placed')", [id])
      await outbox.send(sql, orders, { key: id, value: { status: 'placed' } })
    })
    print(`database  order ${id.slice(0, 8)} and its event are committed together`)
    relay.wake()
    return { id, events: `/events?order=${id}&offset=${cursor}` }
  }

  const worker = consumer.run(orders, async ({ key: id, value }) => {
    if (value.status !== 'placed') return
    // `once` skips an event that is delivered again. A real mail service would get the id too, as its idempotency key.
    await once(database, `receipt:${id}`, async (sql) => {
      print(`worker    sends the receipt for order ${id.slice(0, 8)}`)
      await sql.query("UPDATE orders SET status = 'receipt sent' WHERE id = $1", [id])
      await outbox.send(sql, orders, { key: id, value: { status: 'receipt sent' } })
    })
    relay.wake()
  })
  await worker.ready

  async function route(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams } = new URL(request.url!, 'http://shop')
    // Only its buyer knows an order's random id. A shop with accounts would check the session here.
    const key = searchParams.get('order')
    if (pathname === '/events' && key !== null) return await feed.serve(request, response, { key })
    if (pathname === '/orders' && request.method === 'POST')
      return response.setHeader('content-type', 'application/json').end(JSON.stringify(await placeOrder()))
    if (pathname === '/') return response.setHeader('content-type', 'text/html').end(PAGE)
    return response.writeHead(404).end()
  }

  const server = createServer((request, response) => {
    route(request, response).catch((error: unknown) => {
      print(`${request.method} failed: ${String(error)}`)
      response.writeHead(500).end()
    })
  })
  await whenEmitted(stack.use(server.listen(0, '127.0.0.1')), 'listening')
  // The feed closes before the server, which would otherwise wait for its responses.
  stack.use(feed)
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  if (serveUntil === undefined) return await buyOnce(url, print)
  print(`The shop is open at ${url}. Press Ctrl-C to close it.`)
  if (!serveUntil.aborted) await whenEmitted(serveUntil, 'abort')
}

/** Does what the page does, with long polling instead of server-sent events. */
async function buyOnce(shopUrl: string, print: (line: string) => void): Promise<void> {
  const placed = await fetch(`${shopUrl}/orders`, { method: 'POST' })
  const url = new URL(`${((await placed.json()) as { events: string }).events}&live=long-poll`, shopUrl)
  for (let status = ''; status !== 'receipt sent';) {
    const response = await fetch(url)
    if (!response.ok) throw new Error(`the feed responded with ${response.status}: ${await response.text()}`)
    const items = response.status === 204 ? [] : ((await response.json()) as { value: OrderEvent }[])
    for (const { value } of items) print(`page      shows "${(status = value.status)}"`)
    url.searchParams.set('offset', response.headers.get('stream-next-offset')!)
  }
  print('\nAdd --serve to try the page in your browser.')
}

if (import.meta.main) await shop()
