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
/** Three nodes of Kafka fit into one block. */
const BLOCK_PORTS = 24
const FIRST_BLOCK = Math.ceil(FIRST / BLOCK_PORTS)
const BLOCKS = Math.floor((LAST + 1) / BLOCK_PORTS) - FIRST_BLOCK
/** A process gives up its oldest claims, so that it leaves blocks for the others. */
const CLAIMS_MAX = Math.max(2, BLOCKS / 4)

/** The "bad ports" of the Fetch Standard above 1023. Neither `fetch` nor a browser connects to them. */
const BAD_PORTS = [
  1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697,
  10_080,
]

const claims: Server[] = []
/** Each process starts at a different block. */
let turn = process.pid * 7

/** `millrace dev` derives these from its base port: three brokers, and three controllers. */
export const DEV_OFFSETS: readonly number[] = [1, 2, 100, 101, 102]

/** @param offsets further ports that the server derives from the returned one */
export async function freePort(offsets: readonly number[] = []): Promise<number> {
  for (let tries = 0; tries < BLOCKS; tries += 1) {
    const port = (FIRST_BLOCK + (turn++ % BLOCKS)) * BLOCK_PORTS
    if (await claim([port, ...offsets.map((offset) => port + offset)])) return port
  }
  throw new Error(`no port from ${FIRST} to ${LAST} is free; set TEST_PORTS to a wider range`)
}

/** The first three bytes of a private network that belongs to the block of this port, and so to no other test. */
export function subnetOf(port: number): string {
  const block = Math.floor(port / BLOCK_PORTS)
  return `10.${214 + Math.floor(block / 256)}.${block % 256}`
}

/** Claims the blocks of all these ports, or none. */
async function claim(ports: readonly number[]): Promise<boolean> {
  const lastPorts = [...new Set(ports.map((port) => port - (port % BLOCK_PORTS) + BLOCK_PORTS - 1))]
  if (lastPorts.some((port) => port > LAST) || ports.some((port) => BAD_PORTS.includes(port))) return false
  const held = (await Promise.all(lastPorts.map(listen))).filter((server) => server !== null)
  // Probing a port of another process's block could make its server fail to bind.
  if (
    held.length < lastPorts.length ||
    (await Promise.all([...new Set(ports)].map(isFree))).includes(false)
  ) {
    for (const server of held) server.close()
    return false
  }
  claims.push(...held.map((server) => server.unref()))
  while (claims.length > CLAIMS_MAX) claims.shift()!.close()
  return true
}

/** Listens there, instead of connecting to what may be somebody else's server. */
async function isFree(port: number): Promise<boolean> {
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
    // Somebody listens there, or Windows has reserved the port.
    return null
  }
}
