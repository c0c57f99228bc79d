import { spawn } from 'node:child_process'
import { once } from 'node:events'
import fs, { linkSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import type { Disk, FileId } from '../../src/env.ts'
import { nodeDisk } from '../../src/node/disk.ts'
import { FileRemoval } from '../../src/node/file-removal.ts'
import { platform } from '../../src/node/platform.ts'

/** On Windows, the disk frees a deleted file at once. */
const onPosix = test.skipIf(platform.openFilesBlockNames)

const MIB = 2 ** 20
/** Only Linux tells whether another program has a file open. */
const onLinux = test.runIf(process.platform === 'linux')

let root: string
beforeEach(() => {
  root = mkdtempSync(`${tmpdir()}/millrace-removal-`)
})
afterEach(() => rmSync(root, { recursive: true }))

/** The file is sparse, so its size costs nothing. */
function create(disk: Disk, bytes: number): FileId {
  const file = disk.open(`${root}/large`, 'create')
  disk.truncate(file, bytes)
  return file
}

onLinux('a large file is freed in steps that end at multiples of 2 MiB', async () => {
  const disk = nodeDisk()
  disk.close(create(disk, 7 * MIB))
  using truncate = vi.spyOn(fs, 'ftruncate')
  using close = vi.spyOn(fs, 'close')
  disk.unlink(`${root}/large`)
  await expect.poll(() => close.mock.calls.length).toBe(1)
  expect(truncate.mock.calls.map(([, bytes]) => bytes)).toEqual([6 * MIB, 4 * MIB, 2 * MIB])
})

onLinux('the steps grow with what waits to be freed', async () => {
  const disk = nodeDisk()
  disk.close(create(disk, 8192 * MIB))
  const { promise: step, resolve } = Promise.withResolvers<readonly [number, number]>()
  const stop = (descriptor: number, bytes: number): void => resolve([descriptor, bytes])
  using truncate = vi.spyOn(fs, 'ftruncate').mockImplementation(stop as typeof fs.ftruncate)
  disk.unlink(`${root}/large`)
  const [descriptor, bytes] = await step
  fs.closeSync(descriptor)
  expect(truncate).toHaveBeenCalledTimes(1)
  expect(bytes).toBe((8192 - 8) * MIB)
})

onLinux('an unlinked file stays whole until its last reader has closed it', async () => {
  const disk = nodeDisk()
  const writer = create(disk, 3 * MIB)
  const reader = nodeDisk()
  const file = reader.open(`${root}/large`, 'read')
  using truncate = vi.spyOn(fs, 'ftruncate')
  using close = vi.spyOn(fs, 'close')
  disk.unlink(`${root}/large`)
  disk.close(writer)
  expect(truncate).not.toHaveBeenCalled()
  expect(reader.size(file)).toBe(3 * MIB)
  reader.close(file)
  await expect.poll(() => close.mock.calls.length).toBe(3)
  expect(truncate).toHaveBeenCalledTimes(1)
})

test('a file with another hard link keeps its bytes', () => {
  const disk = nodeDisk()
  disk.close(create(disk, 7 * MIB))
  linkSync(`${root}/large`, `${root}/backup`)
  using truncate = vi.spyOn(fs, 'ftruncate')
  disk.unlink(`${root}/large`)
  expect(truncate).not.toHaveBeenCalled()
  expect(statSync(`${root}/backup`).size).toBe(7 * MIB)
})

onPosix('a program that is copying a file gets all of it, although the file is deleted', async () => {
  const disk = nodeDisk()
  disk.close(create(disk, 7 * MIB))
  const copy = spawn('cat', [`${root}/large`])
  onTestFinished(() => void copy.kill())
  // The program now has the file open, and waits because the pipe is full.
  await once(copy.stdout, 'readable')
  using close = vi.spyOn(fs, 'close')
  disk.unlink(`${root}/large`)
  await expect.poll(() => close.mock.calls.length).toBe(1)
  expect(Buffer.concat(await copy.stdout.toArray()).length).toBe(7 * MIB)
})

test('without the addon, a file is closed and never shortened', () => {
  const disk = nodeDisk()
  disk.close(create(disk, 7 * MIB))
  using truncate = vi.spyOn(fs, 'ftruncate')
  using close = vi.spyOn(fs, 'close')
  new FileRemoval(null, () => 1000).unlink(`${root}/large`, [])
  expect([truncate.mock.calls.length, close.mock.calls.length]).toEqual([0, 1])
})

test('a slow disk frees small files elsewhere too, and they leave descriptors for large ones', async () => {
  const removal = new FileRemoval(null, () => 8)
  const { unlinkSync } = fs
  let nowMs = 0
  const now = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  onTestFinished(() => now.mockRestore())
  using unlink = vi.spyOn(fs, 'unlinkSync').mockImplementation((path) => {
    nowMs += 6
    unlinkSync(path)
  })
  using close = vi.spyOn(fs, 'close')
  const countDeferred = (count, bytes) => {
    const paths = Array.from({ length: count }, (_, index) => `${root}/${index}`)
    for (const path of paths) fs.writeFileSync(path, Buffer.alloc(bytes))
    using open = vi.spyOn(fs, 'openSync')
    for (const path of paths) removal.unlink(path, [])
    return open.mock.calls.length
  }
  expect(countDeferred(2, 10)).toBe(0)
  expect(countDeferred(1, 0)).toBe(0)
  expect(countDeferred(6, 10)).toBe(4)
  expect(countDeferred(6, MIB)).toBe(4)
  await expect.poll(() => close.mock.calls.length).toBe(8)
  expect(countDeferred(2, 10)).toBe(0)
  expect(unlink).toHaveBeenCalledTimes(17)
})

onPosix('a full disk gets the space back at once', () => {
  const disk = nodeDisk()
  disk.close(create(disk, 7 * MIB))
  using statfs = vi.spyOn(fs, 'statfsSync').mockReturnValue({ bavail: 3, bsize: 4096 })
  using open = vi.spyOn(fs, 'openSync')
  disk.unlink(`${root}/large`)
  expect([statfs.mock.calls.length, open.mock.calls.length]).toEqual([1, 0])
})
