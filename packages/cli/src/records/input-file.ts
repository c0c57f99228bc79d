/** The file of `produce --file`, which is read once to check it and again to send it. Notices if it changes in between. */
import { constants, createReadStream, openSync, type Stats } from 'node:fs'
import { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import { crc32 } from 'node:zlib'
import { platform } from '@millrace/base/node/platform'
import { CliError } from '../program/cli-error.ts'

/** A file stream would block a thread while a pipe is idle, and Node can't exit before that read returns. */
export function openInput(path: string, stats: Stats): Readable {
  if (!stats.isFIFO() || !platform.pollsNamedPipes) return createReadStream(path)
  return new Socket({ fd: openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), writable: false })
}

export class InputFile {
  readonly #path: string
  readonly #size: number
  /** What the first complete pass has read. */
  #checked: { readonly bytes: number; readonly checksum: number } | null = null

  constructor(path: string, size: number) {
    this.#path = path
    this.#size = size
  }

  /** Passes the chunks on. @throws CliError if they are not the bytes of the first complete pass */
  async *verify(chunks: AsyncIterable<Buffer>, size: number): AsyncGenerator<Buffer> {
    const checked = this.#checked
    const checkedBytes = checked?.bytes ?? Infinity
    let [bytes, checksum] = [0, 0]
    for await (const chunk of chunks) {
      // The last line of a file that is still growing may be incomplete.
      if (size > this.#size) throw this.#changedError('changed')
      checksum = crc32(chunk, checksum)
      bytes += chunk.length
      if (bytes >= checkedBytes && checksum !== checked?.checksum) throw this.#changedError('changed')
      yield chunk
    }
    if (checked === null) this.#checked = { bytes, checksum }
    else if (bytes < checkedBytes) throw this.#changedError('truncated')
  }

  #changedError(change: 'changed' | 'truncated'): CliError {
    return new CliError(
      'FILE',
      `${this.#path} was ${change} while it was read`,
      'Wait until the file is complete, or read a copy of it.',
    )
  }
}
