/**
 * What a feed's idle subscribers cost, beside the same connections on a bare `node:http` server.
 *
 *   node --conditions=source test/bench/feed.ts [--subscribers 5000] [--seconds 20]
 *
 * Each subscriber has its own key and its own connection for server-sent events. The server is measured with one subscriber, and
 * then with all after `--seconds`. Then each gets a record. Last, they all resume at a new server, and have missed one record each.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import { availableParallelism } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { mapConcurrent } from '@millrace/base'
import { Consumer } from '@millrace/consumer-client'
import { Feed } from '@millrace/feed'
import { Producer } from '@millrace/producer-client'
import { freePort } from '../rig/free-port.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { Samples } from './samples.ts'
import { check } from './verdict.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    subscribers: { type: 'string', default: '5000' },
    seconds: { type: 'string', default: '20' },
    /** A server's settings as JSON: runs that server; how this program calls itself. */
    run: { type: 'string' },
  },
})

const PARTITIONS = 12
const CONNECTING_MAX = 200
const USERS = Array.from({ length: Number(flags.subscribers) }, (_, index) => `user-${index}`)

function runServer({ bootstrap, port }): void {
  let brokerConnections = 0
  const onEvent = ({ name }) => void (brokerConnections += Number(name === 'connect'))
  const feed = bootstrap && new Feed(new Consumer({ bootstrap, onEvent }), 'orders', { responseMs: WAIT_MS })
  createServer((request, response) => {
    if (feed) void feed.serve(request, response, { key: request.headers['user'] })
    else response.writeHead(200, { 'content-type': 'text/event-stream' }).write(':\n\n')
  }).listen(port, '127.0.0.1', () => process.send('ready'))
  process.on('message', () => {
    const { rss } = process.memoryUsage()
    globalThis.gc()
    process.send({ rssMb: rss / 1e6, heapMb: process.memoryUsage().heapUsed / 1e6, brokerConnections })
  })
  process.once('disconnect', () => process.exit(0))
}

async function startServer(bootstrap: string | null) {
  const port = await freePort()
  const execArgv = ['--conditions=source', '--expose-gc']
  const child = fork(import.meta.filename, ['--run', JSON.stringify({ bootstrap, port })], { execArgv })
  await once(child, 'message')
  const subscribe = async (user: string, lastId = 'now') => {
    const request = get({
      host: '127.0.0.1',
      port,
      path: `/?live=sse&offset=${lastId}`,
      agent: false,
      headers: { user },
    })
    const [response] = await once(request, 'response')
    const subscriber = { user, text: '' }
    // The server's exit breaks the connection.
    response.on('error', () => undefined).on('data', (chunk) => (subscriber.text += chunk))
    return subscriber
  }
  return {
    subscribe,
    async usage() {
      child.send('usage')
      return (await once(child, 'message'))[0]
    },
    async [Symbol.asyncDispose]() {
      child.disconnect()
      await once(child, 'exit')
    },
  }
}

async function measureIdle(server) {
  await server.subscribe('first')
  await delay(2000)
  const before = await server.usage()
  const subscribers = await mapConcurrent(USERS, CONNECTING_MAX, (user) => server.subscribe(user))
  await delay(1000 * Number(flags.seconds))
  const after = await server.usage()
  const figures = {
    'added RSS MB': after.rssMb - before.rssMb,
    'added heap MB': after.heapMb - before.heapMb,
    'broker connections with one': before.brokerConnections,
    'with all': after.brokerConnections,
  }
  return { subscribers, figures }
}

async function awaitRecords(subscribers, value: string): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MS
  const itemsOf = ({ text }) => text.match(/"key":"[^"]*","value":"\w*"/g) ?? []
  while (subscribers.some((each) => itemsOf(each).length === 0) && performance.now() < deadlineMs)
    await delay(20)
  const isRight = (each) => itemsOf(each).join() === `"key":"${each.user}","value":"${value}"`
  check(subscribers.every(isRight), `each subscriber must get exactly its own ${value} record`)
}

async function main(): Promise<void> {
  const { startCluster } = await import('@millrace/testkit')
  await using cluster = await startCluster()
  await cluster.createTopic('orders', { partitions: PARTITIONS })
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  const sendToAll = (value: string) =>
    Promise.all(USERS.map((key) => producer.send('orders', { key, value })))
  const samples = new Samples()
  {
    await using bare = await startServer(null)
    samples.add('bare node:http', (await measureIdle(bare)).figures)
  }
  const lastIds = new Map<string, string>()
  {
    await using server = await startServer(cluster.bootstrap)
    const { subscribers, figures } = await measureIdle(server)
    const startMs = performance.now()
    await sendToAll('live')
    await awaitRecords(subscribers, 'live')
    samples.add('feed', { ...figures, 'a record each, ms': performance.now() - startMs })
    for (const { user, text } of subscribers) lastIds.set(user, text.match(/(?<=^id: ).*/gm).at(-1))
  }
  await sendToAll('missed')
  await using server = await startServer(cluster.bootstrap)
  const startMs = performance.now()
  await awaitRecords(
    await mapConcurrent(USERS, CONNECTING_MAX, (user) => server.subscribe(user, lastIds.get(user))),
    'missed',
  )
  const resumed = {
    'a record each, ms': performance.now() - startMs,
    'with all': (await server.usage()).brokerConnections,
  }
  samples.add('feed, resumed after a restart', resumed)
  samples.print(
    `${USERS.length} subscribers, ${PARTITIONS} partitions, one embedded broker, ${availableParallelism()} cores`,
  )
}

if (flags.run === undefined) await main()
else runServer(JSON.parse(flags.run))
