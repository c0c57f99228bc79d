/**
 * Ports for servers that tests start, stop and start again.
 *
 * They are below the ephemeral range (32768 on Linux, 49152 elsewhere). An ephemeral port can be lost while its server
 * is briefly down, because a connection to it may get that very port as its own. On a shared machine, give each user a
 * range: TEST_PORTS=29000-29999.
 */
import { once } from 'node:events'
import { createServer } from 'node:net'

const [FIRST = 10_000, LAST = 19_999] = process.env['TEST_PORTS']?.split('-').map(Number) ?? []
const END = LAST + 1
/** A cluster that is given one port takes those behind it for its other nodes. */
const STEP = 20

/** Each process starts at a different port. It never returns a port twice, because the first user may not have bound it yet. */
let next = FIRST + ((process.pid * 7 * STEP) % (END - FIRST))

export async function freePort(): Promise<number> {
  for (let tries = 0; tries < (END - FIRST) / STEP; tries += 1) {
    const port = next
    next = port + STEP < END ? port + STEP : FIRST
    if (await isFree(port)) return port
  }
  throw new Error(`no port from ${FIRST} to ${END} is free`)
}

/** Listens there, instead of connecting to what may be somebody else's server. */
export async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen({ host: '127.0.0.1', port, exclusive: true })
  try {
    await once(server, 'listening')
  } catch {
    // Somebody listens there.
    return false
  }
  server.close()
  await once(server, 'close')
  return true
}
