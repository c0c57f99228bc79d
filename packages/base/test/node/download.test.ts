import { once } from 'node:events'
import { createServer } from 'node:http'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { freePort } from '../../../../test/rig/free-port.ts'
import { nodeDownload } from '../../src/node/download.ts'

const asked: string[] = []
const server = createServer(({ url = '' }, response) => {
  asked.push(url)
  if (url === '/keys' || url === '/target') response.end('keys')
  else if (url === '/moved') response.writeHead(302, { location: '/target' }).end()
  else if (url === '/large') response.write(Buffer.alloc(2000))
  else if (url === '/slow') response.write('k')
  else response.writeHead(404).end()
})
let port: number

beforeAll(async () => {
  port = await freePort()
  await once(server.listen(port, '127.0.0.1'), 'listening')
})
afterAll(() => {
  server.closeAllConnections()
  server.close()
})

function download(path: string, timeoutMs = 60_000): Promise<Uint8Array> {
  const limits = { bytesMax: 1000, timeoutMs, signal: new AbortController().signal }
  return nodeDownload(`http://127.0.0.1:${port}${path}`, limits)
}

it('gives the body, or the status', async () => {
  expect(String(await download('/keys'))).toBe('keys')
  await expect(download('/missing')).rejects.toThrow('status 404')
})

it('follows no redirect', async () => {
  await expect(download('/moved')).rejects.toThrow('redirects are not followed')
  expect(asked).not.toContain('/target')
})

it('gives up on a body that is too large or too slow', async () => {
  await expect(download('/large')).rejects.toThrow('more than 1000 bytes')
  await expect(download('/slow', 50)).rejects.toThrow('timeout')
})
