import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Conn } from '@millrace/base'
import { nodeDisk } from '@millrace/base/node'
import { expect, it, onTestFinished, vi } from 'vitest'
import { RangeWriter } from '../../../net/src/range-writer.ts'
import { BorrowedRange } from '../../src/forwarding/borrowed-range.ts'

const LENGTH = 2 * 1024 * 1024
const CONNECTIONS = 4

it.runIf(process.platform === 'linux')(
  'loads all cold pages of a borrowed range on another thread, and holds neither lock nor file afterwards',
  async () => {
    const directory = fs.mkdtempSync(join(tmpdir(), 'millrace-range-'))
    onTestFinished(() => fs.rmSync(directory, { recursive: true }))
    onTestFinished(() => void vi.restoreAllMocks())
    const path = join(directory, 'segment')
    fs.writeFileSync(path, Buffer.alloc(LENGTH))
    const disk = nodeDisk()
    const file = disk.open(path, 'read')
    const address = disk.pages!.addressOf(file)
    disk.close(file)
    vi.spyOn(disk.pages!, 'has').mockReturnValue(false)
    const [read, open, close] = [vi.spyOn(fs, 'read'), vi.spyOn(disk, 'open'), vi.spyOn(disk, 'close')]
    let locks = 0
    const owner = { tryLock: () => ++locks > 0, unlock: () => void locks--, requestCopy: vi.fn() }
    const conn = { pendingBytes: 0, write: (_, onWritten) => queueMicrotask(onWritten!) } as Conn
    const sink = { cork() {}, send: (_file, _position, length) => length }
    const send = (onWritten: () => void): void => {
      const range = new BorrowedRange(disk, { at: 0, address, position: 0, length: LENGTH }, owner)
      const events = { onDrain() {}, close: expect.unreachable }
      new RangeWriter(conn, sink, { copied: 0, bySendfile: 0 }, events).write([range], onWritten)
    }
    const sent = Array.from({ length: CONNECTIONS }, () => new Promise<void>(send))
    expect(locks).toBe(0)
    await Promise.all(sent)
    const loadedBytes = read.mock.calls.reduce((sum, call) => sum + (call[3] as number), 0)
    expect([loadedBytes, locks, close.mock.calls.length]).toEqual([
      CONNECTIONS * LENGTH,
      0,
      open.mock.calls.length,
    ])
  },
)
