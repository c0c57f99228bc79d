/** The real disk, with system calls that behave as on Windows. */
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { asPlatform } from '../../../../test/rig/as-platform.ts'
import { nodeDisk } from '../../src/node/disk.ts'

const disk = nodeDisk()
let root: string
beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), 'millrace-windows-'))
  fs.writeFileSync(`${root}/a`, 'old')
  asPlatform('win32')
})
afterEach(() => {
  vi.restoreAllMocks()
  fs.rmSync(root, { recursive: true })
})

const failure = (code: string): Error => Object.assign(new Error(code), { code, errno: -1 })
const failing = (code: string) => (): never => {
  throw failure(code)
}

test('a file whose deletion is pending frees its name, stays readable, and is not listed', () => {
  const unlink = vi.spyOn(fs, 'unlinkSync').mockReturnValue()
  const file = disk.open(`${root}/a`, 'read')
  disk.unlink(`${root}/a`)
  expect([disk.exists(`${root}/a`), disk.list(root), disk.size(file)]).toEqual([false, [], 3])
  disk.close(file)
  // A crash before the deletion leaves the same file.
  unlink.mockRestore()
  expect([disk.list(root), fs.readdirSync(root)]).toEqual([[], []])
})

test('a file is deleted even if there is no room for another name', () => {
  vi.spyOn(fs, 'renameSync').mockImplementation(failing('ENOSPC'))
  disk.unlink(`${root}/a`)
  expect(fs.readdirSync(root)).toEqual([])
})

test.each(['EPERM', 'EBUSY', 'EACCES'])('calls outlast a virus scanner that causes %s', (code) => {
  for (const name of ['openSync', 'renameSync', 'rmdirSync'] as const)
    vi.spyOn(fs, name).mockImplementationOnce(failing(code))
  disk.close(disk.open(`${root}/a`, 'write'))
  disk.rename(`${root}/a`, `${root}/b`)
  disk.mkdir(`${root}/c`)
  disk.rmdir(`${root}/c`)
  expect(fs.readdirSync(root)).toEqual(['b'])
})

test('many files that stay busy block the thread for less than a second', () => {
  const wait = vi.spyOn(Atomics, 'wait').mockReturnValue('timed-out')
  vi.spyOn(performance, 'now').mockReturnValue(0)
  vi.spyOn(fs, 'renameSync').mockImplementation(failing('EPERM'))
  for (let count = 0; count < 20; count++)
    expect(() => disk.rename(`${root}/a`, `${root}/b`)).toThrow('EBUSY')
  expect(wait.mock.calls.reduce((sum, call) => sum + call[3]!, 0)).toBeLessThan(1000)
})

test('a rename fails at once if this thread has a file open in its way', () => {
  const file = disk.open(`${root}/a`, 'read')
  expect(() => disk.rename(root, `${root}-moved`)).toThrow('EBUSY')
  expect(() => disk.rename(`${root}/b`, `${root}/a`)).toThrow('EBUSY')
  disk.close(file)
})

test.each([
  ['EPERM', undefined],
  ['EIO', 'EIO'],
])('a directory is synced with write access, and %s is reported as %s', async (code, reported) => {
  const descriptor = fs.openSync(`${root}/a`, 'r')
  const open = vi.spyOn(fs, 'openSync').mockReturnValueOnce(descriptor)
  vi.spyOn(fs, 'fsync').mockImplementation((_, done) => void setImmediate(done, failure(code)))
  expect(await new Promise((resolve) => disk.syncDir(root, (error) => resolve(error?.code)))).toBe(reported)
  expect(open).toHaveBeenCalledWith(root, fs.constants.O_RDWR)
})

test('a blocking sync may be unsupported for a directory, but never for a file', () => {
  vi.spyOn(fs, 'fsyncSync').mockImplementation(failing('EPERM'))
  disk.syncNow!(root)
  expect(() => disk.syncNow!(`${root}/a`)).toThrow('EPERM')
})
