/** `serve`, with real sockets and a real broker. */
import { once } from 'node:events'
import { get } from 'node:http'
import { connect, createServer as createHttp2Server } from 'node:http2'
import { startCluster } from '@millrace/testkit'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { freePort } from '../../../test/rig/free-port.ts'
import { checkFeed, serveFeed } from './served-feed.ts'

let cluster
beforeAll(async () => void (cluster = await startCluster()))
afterAll(() => cluster[Symbol.asyncDispose]())

it('the Durable Streams client gets the committed records, and an error for an expired cursor', () =>
  checkFeed(cluster.bootstrap))

it('a client that has gone frees its place, even if it went before serve was called', async () => {
  await cluster.createTopic('gone')
  const served = []
  await using app = await serveFeed(
    cluster.bootstrap,
    'gone',
    async (feed, request, response) => {
      if (request.url.includes('early'))
        await once(response.on('close', () => undefined).socket.destroy(), 'close')
      await feed.serve(request, response, { key: 'ada' })
      served.push(request.url)
    },
    { responseMs: 3_600_000 },
  )
  const [response] = await once(get(`${app.url}?live=sse`), 'response')
  response.destroy()
  await once(get(`${app.url}?live=sse&early`), 'error')
  await expect.poll(() => served.length).toBe(2)
})

it('a client that has gone frees its place over HTTP/2 too', async () => {
  await cluster.createTopic('gone-http2')
  await using app = await serveFeed(cluster.bootstrap, 'gone-http2')
  const writeCounts: number[] = []
  const serveLate = async (request, response) => {
    await once(response.stream.destroy(), 'close')
    const writeHead = vi.spyOn(response, 'writeHead')
    await app.feed.serve(request, response, { key: 'ada' })
    writeCounts.push(writeHead.mock.calls.length)
  }
  await using server = createHttp2Server((request, response) => void serveLate(request, response))
  const port = await freePort()
  await once(server.listen(port, '127.0.0.1'), 'listening')
  const session = connect(`http://127.0.0.1:${port}`)
  await app.feed.cursor()
  const paths = ['/', '/?live=sse', '/?live=long-poll']
  await Promise.all(paths.map((path) => once(session.request({ ':path': path }).resume(), 'close')))
  session.close()
  await expect.poll(() => writeCounts).toHaveLength(paths.length)
  // A response that had begun would keep its place until it is disconnected as slow.
  expect(writeCounts).toEqual([0, 0, 0])
})

it.each([
  ['has responded', (response) => response.writeHead(503).end()],
  ['has sent the headers', (response) => response.flushHeaders()],
])('serve resolves if the application %s meanwhile', async (title, interfere) => {
  const name = title.replaceAll(' ', '-')
  await cluster.createTopic(name)
  const served = []
  await using app = await serveFeed(cluster.bootstrap, name, (feed, request, response) => {
    served.push(Promise.allSettled([feed.serve(request, response, { key: 'ada' })]))
    interfere(response)
  })
  await app.feed.cursor()
  for (const query of ['offset=now', 'offset=now&live=sse'])
    await Promise.allSettled([fetch(`${app.url}?${query}`)])
  expect((await Promise.all(served)).flat()).toMatchObject([{ status: 'fulfilled' }, { status: 'fulfilled' }])
})

it('a client that reads nothing holds back the feed for it, and does not hold up close', async () => {
  await cluster.createTopic('stalled')
  let [prepared, serverResponse] = [0, null]
  const map = () => (prepared++, 'x'.repeat(1_000_000))
  await using app = await serveFeed(cluster.bootstrap, 'stalled', (feed, request, response) =>
    feed.serve(request, (serverResponse = response), { key: 'ada', map }),
  )
  await Promise.all(
    Array.from({ length: 200 }, () => app.producer.send('stalled', { key: 'ada', value: '1' })),
  )
  const [response] = await once(get(`${app.url}?live=sse`), 'response')
  response.on('error', () => undefined)
  await expect.poll(() => serverResponse.writableNeedDrain).toBe(true)
  expect(serverResponse.writableLength).toBeLessThan(1_100_000)
  await app.feed.close()
  expect(prepared).toBeLessThan(100)
  response.destroy()
})
