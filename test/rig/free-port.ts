/**
 * Ports for servers that tests start, stop and start again.
 *
 * They are below the ephemeral range (32768 on Linux, 49152 elsewhere). An ephemeral port can be lost while its server
 * is briefly down, because a connection to it may get that very port as its own. On a shared machine, give each user a
 * range: TEST_PORTS=29000-29999.
 *
 * Each port is the first of a block. A process claims the block by listening on its last port, so no other process gets
 * it while the server is starting or down. The claim ends with the process.
 */
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

const [FIRST = 10_000, LAST = 19_999] = process.env['TEST_PORTS']?.split('-').map(Number) ?? []
/**
 * Three nodes of Kafka use ports up to 21 behind the first. The controllers of `millrace dev` are 100 behind it, which
 * is an unused part of another block.
 */
const BLOCK_PORTS = 24
const FIRST_BLOCK = Math.ceil(FIRST / BLOCK_PORTS)
const BLOCKS = Math.floor((LAST + 1) / BLOCK_PORTS) - FIRST_BLOCK
/** A process gives up its oldest claims, so that it leaves blocks for the others. */
const CLAIMS_MAX = BLOCKS / 4

/** The "bad ports" of the Fetch Standard above 1023. Neither `fetch` nor a browser connects to them. */
const BAD_PORTS = [
  1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697,
  10_080,
]

const claims: Server[] = []
/** Each process starts at a different block. */
let turn = process.pid * 7

export async function freePort(): Promise<number> {
  for (let tries = 0; tries < BLOCKS; tries += 1) {
    const port = (FIRST_BLOCK + (turn++ % BLOCKS)) * BLOCK_PORTS
    if (BAD_PORTS.some((bad) => bad >= port && bad < port + BLOCK_PORTS)) continue
    const claim = await listen(port + BLOCK_PORTS - 1)
    if (claim === null) continue
    if (await isFree(port)) {
      if (claims.length >= CLAIMS_MAX) claims.shift()!.close()
      claims.push(claim.unref())
      return port
    }
    claim.close()
  }
  throw new Error(`no port from ${FIRST} to ${LAST} is free; set TEST_PORTS to a wider range`)
}

/** Listens there, instead of connecting to what may be somebody else's server. */
export async function isFree(port: number): Promise<boolean> {
  const server = await listen(port)
  if (server === null) return false
  server.close()
  await once(server, 'close')
  return true
}

/** @returns null if the port is taken */
async function listen(port: number): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy())
  try {
    await once(server.listen({ host: '127.0.0.1', port, exclusive: true }), 'listening')
    return server
  } catch {
    // Somebody listens there.
    return null
  }
}
