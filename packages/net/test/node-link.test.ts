import { expect, it, vi } from 'vitest'
import { NodeLink } from '../src/index.ts'

it('a link that is dropped just as its dial succeeds closes the connection', async () => {
  const connection = { onceClosed() {}, close: vi.fn() }
  const link = new NodeLink(async () => connection as never, { host: 'a', port: 1 }, {} as never)
  link.drop()
  await link.connected
  expect(connection.close).toHaveBeenCalledOnce()
})
