/** A connection of the bare servers. A frame is `i32 kind · i32 number · i32 length · payload`. */
import type { Socket } from 'node:net'

/** The number is a partition in `produce` and `copy`, and a count of copies in `flushed`. */
export const Kind = { produce: 0, produced: 1, copy: 2, flushed: 3, fetch: 4, records: 5 } as const

const HEADER_BYTES = 12
const NO_BYTES: Buffer = Buffer.alloc(0)

export type OnFrame = (link: Link, kind: number, number: number, payload: Buffer) => void

export class Link {
  readonly #socket: Socket
  #queued: Buffer[] = []

  /** @param afterRead is called once for all frames that arrived together */
  constructor(socket: Socket, onFrame: OnFrame, afterRead?: () => void) {
    let rest = NO_BYTES
    this.#socket = socket.setNoDelay().on('data', (chunk: Buffer) => {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
      while (rest.length >= HEADER_BYTES) {
        const end = HEADER_BYTES + rest.readInt32LE(8)
        if (end > rest.length) break
        onFrame(this, rest.readInt32LE(0), rest.readInt32LE(4), rest.subarray(HEADER_BYTES, end))
        rest = rest.subarray(end)
      }
      afterRead?.()
    })
  }

  queue(kind: number, number = 0, payload = NO_BYTES): this {
    const frame = Buffer.allocUnsafe(HEADER_BYTES + payload.length)
    frame.writeInt32LE(kind, 0)
    frame.writeInt32LE(number, 4)
    frame.writeInt32LE(payload.length, 8)
    payload.copy(frame, HEADER_BYTES)
    this.#queued.push(frame)
    return this
  }

  /** Sends the queued frames in one write. */
  send(): void {
    if (this.#queued.length === 0) return
    this.#socket.write(this.#queued.length === 1 ? this.#queued[0]! : Buffer.concat(this.#queued))
    this.#queued = []
  }
}
