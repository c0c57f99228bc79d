import fs, { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { DiskError } from '../../src/env.ts'
import { nodeDisk } from '../../src/node/disk.ts'
import { platform } from '../../src/node/platform.ts'

/** On Windows, the disk frees a deleted file at once. */
const onPosix = test.skipIf(platform.openFilesBlockNames)

let root: string
beforeEach(() => {
  root = mkdtempSync(`${tmpdir()}/millrace-disk-`)
})
afterEach(() => rmSync(root, { recursive: true }))

const disk = nodeDisk()

function failure(run: () => void): DiskError {
  try {
    run()
  } catch (error) {
    if (error instanceof DiskError) return error
    throw error
  }
  throw new Error('nothing failed')
}

function synced(start: (done: (error: DiskError | null) => void) => void): Promise<DiskError | null> {
  return new Promise((resolve) => start(resolve))
}

test('writes chunks in order at a position, beyond the end, too, and reads them back', () => {
  const file = disk.open(`${root}/a`, 'create')
  expect(disk.pwritev(file, [Buffer.from('one'), Buffer.from('two')], 2)).toBe(6)
  expect(disk.pwritev(file, [Buffer.from('!')], 8)).toBe(1)
  expect(disk.size(file)).toBe(9)
  const into = Buffer.alloc(20, '.')
  expect(disk.pread(file, into, 3)).toBe(6)
  expect(into.toString()).toBe('netwo!..............')
  expect(disk.pread(file, into, 9)).toBe(0)
  disk.truncate(file, 4)
  expect(readFileSync(`${root}/a`, 'latin1')).toBe('\0\0on')
  disk.close(file)
})

test('syncNow has synced a file or a folder when it returns', ({ onTestFinished }) => {
  writeFileSync(`${root}/a`, 'one')
  const fsync = vi.spyOn(fs, 'fsyncSync')
  onTestFinished(() => fsync.mockRestore())
  for (const path of [`${root}/a`, root]) disk.syncNow!(path)
  expect(fsync).toHaveReturnedTimes(2)
  expect(failure(() => disk.syncNow!(`${root}/b`)).code).toBe('ENOENT')
})

test('knows when a file was written last', () => {
  const file = disk.open(`${root}/a`, 'create')
  disk.pwritev(file, [Buffer.from('one')], 0)
  fs.utimesSync(`${root}/a`, 5, 7)
  expect(disk.modifiedMs(file)).toBe(7000)
  disk.close(file)
})

test('opening with `create` keeps what is there; `read` and `write` need a file', () => {
  writeFileSync(`${root}/a`, 'kept')
  disk.close(disk.open(`${root}/a`, 'create'))
  expect(readFileSync(`${root}/a`, 'latin1')).toBe('kept')
  for (const mode of ['read', 'write'] as const) {
    expect(failure(() => disk.open(`${root}/b`, mode))).toMatchObject({ code: 'ENOENT', path: `${root}/b` })
  }
})

test('every failure is a DiskError that names operation and path', () => {
  const file = disk.open(`${root}/a`, 'create')
  disk.close(file)
  const readOnly = disk.open(`${root}/a`, 'read')
  expect(failure(() => disk.pwritev(readOnly, [Buffer.from('x')], 0)).message).toBe(`EBADF: write ${root}/a`)
  disk.close(readOnly)
  expect(failure(() => disk.close(readOnly)).code).toBe('EBADF')
  expect(failure(() => disk.unlink(`${root}/b`)).message).toBe(`ENOENT: unlink ${root}/b`)
  expect(failure(() => disk.rmdir(root)).code).toBe('ENOTEMPTY')
  expect(failure(() => disk.list(`${root}/b`)).code).toBe('ENOENT')
  expect(failure(() => disk.rename(`${root}/b`, `${root}/c`)).path).toBe(`${root}/b`)
})

test('syncs files and directories later, never inside the call', async () => {
  const file = disk.open(`${root}/a`, 'create')
  let isInside = true
  const result = synced((done) =>
    disk.sync(file, (error) => {
      expect(isInside).toBe(false)
      done(error)
    }),
  )
  isInside = false
  expect(await result).toBeNull()
  disk.close(file)
  expect(await synced((done) => disk.syncDir(root, done))).toBeNull()
  expect(await synced((done) => disk.syncDir(`${root}/b`, done))).toMatchObject({ code: 'ENOENT' })
})

test('any number of syncs at once wait for their turn, and one of a directory serves all who asked before it began', async () => {
  const fsync = vi.spyOn(fs, 'fsync')
  const files = Array.from({ length: 100 }, (_, index) => disk.open(`${root}/${index}`, 'create'))
  const syncs = files.flatMap((file) => [
    synced((done) => disk.sync(file, done)),
    synced((done) => disk.syncDir(root, done)),
  ])
  for (const file of files) disk.close(file)
  expect(await Promise.all(syncs)).toEqual(syncs.map(() => null))
  expect(fsync.mock.calls.length).toBeLessThan(10)
  fsync.mockRestore()
})

test('a thread that is slower than its disk needs few turns for many syncs', async () => {
  const ended = []
  using fdatasync = vi.spyOn(fs, 'fdatasync').mockImplementation((_, done) => ended.push(done))
  using fsync = vi.spyOn(fs, 'fsync').mockImplementation((_, done) => ended.push(done))
  const outcomes = []
  for (let index = 0; index < 150; index++) {
    disk.mkdir(`${root}/${index}`)
    const file = disk.open(`${root}/${index}/segment`, 'create')
    disk.sync(file, (error) => outcomes.push(error))
    disk.syncDir(`${root}/${index}`, (error) => outcomes.push(error))
    disk.close(file)
  }
  let turns = 0
  for (; outcomes.length < 300; turns++) {
    for (const done of ended.splice(0)) done(null)
    await new Promise(setImmediate)
  }
  expect(new Set(outcomes)).toEqual(new Set([null]))
  expect([fdatasync.mock.calls.length, fsync.mock.calls.length]).toEqual([150, 150])
  expect(turns).toBeLessThan(8)
})

test('a folder that takes the name of another while that is being synced gets a sync of its own', async () => {
  const path = `${root}/log`
  disk.mkdir(path)
  const inodes: number[] = []
  const fsync = vi.spyOn(fs, 'fsync').mockImplementation((descriptor, done) => {
    inodes.push(fs.fstatSync(descriptor).ino)
    setImmediate(() => done(null))
  })
  const first = synced((done) => disk.syncDir(path, done))
  disk.rename(path, `${path}-delete`)
  disk.mkdir(path)
  expect(await Promise.all([first, synced((done) => disk.syncDir(path, done))])).toEqual([null, null])
  fsync.mockRestore()
  expect(inodes).toContain(fs.statSync(path).ino)
})

test('a sync that finds no descriptor free closes idle files, and then waits: nothing has failed', async () => {
  // The shortage lowers the thread's budget for good, so this test has its own.
  vi.resetModules()
  const own = (await import('../../src/node/disk.ts')).nodeDisk()
  const files = Array.from({ length: 40 }, (_, index) => own.open(`${root}/${index}`, 'create'))
  const refuse = () => {
    throw Object.assign(new Error('EMFILE'), { code: 'EMFILE', errno: -24 })
  }
  using open = vi.spyOn(fs, 'openSync').mockImplementationOnce(refuse).mockImplementationOnce(refuse)
  using close = vi.spyOn(fs, 'closeSync')
  const result = synced((done) => own.syncDir(root, done))
  expect(close).toHaveBeenCalled()
  expect(await result).toBeNull()
  expect(open).toHaveBeenCalledTimes(3)
  for (const file of files) own.close(file)
})

test('a file closed while it is being synced keeps its number until then, and is used no more', async () => {
  const file = disk.open(`${root}/a`, 'create')
  const result = synced((done) => disk.sync(file, done))
  disk.close(file)
  const other = disk.open(`${root}/b`, 'create')
  expect(other).not.toBe(file)
  expect(failure(() => disk.close(file)).code).toBe('EBADF')
  expect(await result).toBeNull()
  disk.close(other)
})

test('lists a directory by name, with kinds; makes parents; tells free space', () => {
  disk.mkdir(`${root}/b/c`)
  disk.mkdir(`${root}/b/c`)
  writeFileSync(`${root}/a`, '')
  expect(disk.list(root)).toEqual([
    { name: 'a', kind: 'file' },
    { name: 'b', kind: 'directory' },
  ])
  expect(disk.exists(`${root}/b/c`)).toBe(true)
  disk.rmdir(`${root}/b/c`)
  expect(disk.exists(`${root}/b/c`)).toBe(false)
  expect(disk.freeBytes(root)).toBeGreaterThan(0)
})

onPosix('a large file that loses its name while it is open is closed elsewhere, too', async () => {
  const own = nodeDisk()
  const file = own.open(`${root}/replaced`, 'create')
  own.truncate(file, 2 ** 21)
  using closeSync = vi.spyOn(fs, 'closeSync')
  using close = vi.spyOn(fs, 'close')
  own.unlink(`${root}/replaced`)
  own.close(file)
  expect(closeSync).not.toHaveBeenCalled()
  await expect.poll(() => close.mock.calls.length).toBe(2)
})

onPosix('the bytes of large files without a name are given back elsewhere, one file after another', () => {
  const closings: (() => void)[] = []
  const close = vi.spyOn(fs, 'close').mockImplementation((descriptor, done) => {
    closings.push(() => {
      fs.closeSync(descriptor)
      done?.(null)
    })
  })
  for (const [name, bytes] of [
    ['small', 10],
    ['large', 2 ** 20],
    ['larger', 2 ** 21],
  ] as const) {
    const file = disk.open(`${root}/${name}`, 'create')
    disk.truncate(file, bytes)
    disk.close(file)
    disk.unlink(`${root}/${name}`)
  }
  expect(readdirSync(root)).toEqual([])
  for (let file = 1; file <= 2; file++) {
    expect(closings).toHaveLength(file)
    closings[file - 1]!()
  }
  expect(closings).toHaveLength(2)
  close.mockRestore()
})
