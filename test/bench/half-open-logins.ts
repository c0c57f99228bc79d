/**
 * A child process of security.ts that opens logins on loopback and never finishes them. They take turns: a silent
 * socket, a TLS handshake that stops after the client's hello, and SCRAM that stops after the first message.
 *
 * It gets a `Flood` as a message, and answers with a `FloodState` when all have arrived, and again at each further message.
 */
import { once } from 'node:events'
import { setPriority } from 'node:os'
import { Duplex } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, createSecureContext } from 'node:tls'
import { RawConnection } from '../rig/raw-connection.ts'
import { beginLogin } from './security/raw-requests.ts'

export interface Flood {
  readonly port: number
  /** PEM. */
  readonly ca: string
  readonly username: string
  readonly count: number
  readonly perSecond: number
}

export interface FloodState {
  /** Logins that got as far as planned. */
  readonly begun: number
  /** Those that the broker has not closed. */
  readonly open: number
}

const OPENING_MAX = 100

function clientHello(): Promise<Buffer> {
  return new Promise((resolve) => {
    connect({ socket: new Duplex({ read: () => undefined, write: (bytes: Buffer) => resolve(bytes) }) })
  })
}

const [{ port, ca, username, count, perSecond }] = (await once(process, 'message')) as [Flood]
process.on('disconnect', () => process.exit())
// This process stands for other machines, so the broker gets the cores first.
setPriority(5)
const hello = await clientHello()
const secureContext = createSecureContext({ ca })
const connections: RawConnection[] = []
const startedMs = performance.now()
let next = 0

async function openOne(kind: number): Promise<void> {
  const connection = await RawConnection.open(port, 'kafka', kind === 2 ? { secureContext } : undefined)
  if (kind === 1) connection.send(hello)
  if (kind === 2) await beginLogin(connection, username)
  connections.push(connection)
}

async function keepOpening(): Promise<void> {
  while (next < count) {
    const index = next++
    await delay(Math.max(0, startedMs + (index * 1000) / perSecond - performance.now()))
    // The broker may close a login early to make room. `begun` shows how many it did.
    await openOne(index % 3).catch(() => undefined)
  }
}

function report(): void {
  const open = connections.filter(({ closed }) => !closed).length
  process.send!({ begun: connections.length, open } satisfies FloodState)
}

await Promise.all(Array.from({ length: OPENING_MAX }, keepOpening))
process.on('message', report)
report()
