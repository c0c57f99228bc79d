/**
 * A connection to a host name with several addresses. Node gives each address 250 ms and then moves on to the next, so
 * it never reaches a distant server if the last address doesn't work. This class dials a dropped address again without
 * that limit, in parallel with the others. The first connection that opens wins (based on RFC 8305).
 */
import { isIP, type Socket, type TcpNetConnectOpts } from 'node:net'
import type { CloseReason, Conn, ConnEvents, Endpoint } from '../env.ts'

/** Socket options that pin a host name to one of its addresses; empty to let Node choose. */
export type AddressChoice = Pick<TcpNetConnectOpts, 'lookup' | 'autoSelectFamily'>
type Open = (events: ConnEvents, choice: AddressChoice) => { readonly conn: Conn; readonly socket: Socket }

export class RacingConn implements Conn {
  readonly #open: Open
  readonly #events: ConnEvents
  readonly #racers = new Set<Conn>()
  /** The connection that won the race. Until there is a winner, it is the attempt in which Node chooses the address. */
  #conn: Conn
  /** Calls that wait for the winner; null once the race is over. */
  #early: ((winner: Conn) => void)[] | null = []
  #earlyBytes = 0

  constructor(open: Open, events: ConnEvents) {
    this.#open = open
    this.#events = events
    this.#conn = this.#race({})
  }

  get local(): Endpoint {
    return this.#conn.local
  }

  get remote(): Endpoint {
    return this.#conn.remote
  }

  get pendingBytes(): number {
    return this.#early === null ? this.#conn.pendingBytes : this.#earlyBytes
  }

  write(chunks: readonly Uint8Array[], onWritten?: () => void): boolean {
    if (this.#early === null) return this.#conn.write(chunks, onWritten)
    for (const chunk of chunks) this.#earlyBytes += chunk.length
    this.#early.push((winner) => winner.write(chunks, onWritten))
    return true
  }

  pause(): void {
    this.#withWinner((winner) => winner.pause())
  }

  resume(): void {
    this.#withWinner((winner) => winner.resume())
  }

  end(): void {
    this.#withWinner((winner) => winner.end())
  }

  destroy(): void {
    const [conn = this.#conn] = this.#racers
    conn.destroy()
    this.#decide(conn)
  }

  #withWinner(call: (winner: Conn) => void): void {
    if (this.#early === null) call(this.#conn)
    else this.#early.push(call)
  }

  #race(choice: AddressChoice): Conn {
    const events = this.#events
    const { conn, socket } = this.#open(
      {
        onOpen: () => {
          this.#decide(conn)
          if (conn === this.#conn) events.onOpen?.()
        },
        onData: (chunk) => events.onData(chunk),
        receiveBuffer: () => events.receiveBuffer?.(),
        onDrain: () => events.onDrain?.(),
        onClose: (reason, detail) => this.#onClose(conn, reason, detail),
      },
      choice,
    )
    this.#racers.add(conn)
    // The first TCP connect wins, without waiting for TLS. A TLS error is then reported at once.
    socket.once('connect', () => this.#decide(conn))
    socket.on('connectionAttemptTimeout', (address: string) => {
      if (this.#early === null) return
      this.#race({
        autoSelectFamily: false,
        lookup: (_name, _options, found) => process.nextTick(found, null, address, isIP(address)),
      })
    })
    return conn
  }

  #onClose(conn: Conn, reason: CloseReason, detail: string | undefined): void {
    this.#racers.delete(conn)
    if (this.#racers.size > 0) return
    this.#decide(conn)
    if (conn === this.#conn) this.#events.onClose(reason, detail)
  }

  /** Ends the race. Later calls do nothing. */
  #decide(winner: Conn): void {
    const early = this.#early
    if (early === null) return
    this.#early = null
    this.#conn = winner
    for (const racer of this.#racers) if (racer !== winner) racer.destroy()
    this.#racers.clear()
    for (const call of early) call(winner)
  }
}
