import { seededRng } from '@millrace/base'
import { expect, test, vi } from 'vitest'
import { SimDisk } from '../../src/index.ts'

function diskOf(platform: 'windows' | 'macos'): SimDisk {
  const disk = new SimDisk({ rng: seededRng(1), platform })
  disk.mkdir('/a/b')
  return disk
}

test.each(['windows', 'macos'] as const)('%s ignores case, and preserves it', (platform) => {
  const disk = diskOf(platform)
  for (const path of ['/a/b/File', '/A/B/FILE']) disk.open(path, 'create')
  disk.crash({ mode: 'all' })
  expect(disk.files()).toEqual(['/a/b/File'])
  disk.rename('/a', '/A')
  expect(disk.files()).toEqual(['/A/b/File'])
})

test('macOS ignores normalization, and has short paths', () => {
  const disk = diskOf('macos')
  disk.mkdir('/Zo\u00eb')
  expect(disk.exists('/Zoe\u0308')).toBe(true)
  expect(() => disk.mkdir('/a'.repeat(512))).toThrow('ENAMETOOLONG')
})

test.each(['CON', 'nul', 'aux.events-0', 'com1.log', 'a:b', 'a?', 'a.', 'a '])(
  'Windows rejects the name %j',
  (name) => {
    const disk = diskOf('windows')
    expect(() => disk.mkdir(`/${name}`)).toThrow('EINVAL')
    expect(() => disk.open(`/${name}`, 'create')).toThrow('EINVAL')
    expect(() => disk.rename('/a', `/${name}`)).toThrow('EINVAL')
  },
)

test('on Windows an open file blocks its name and its directories, until its last sync has ended', () => {
  const disk = diskOf('windows')
  const file = disk.open('/a/b/old', 'create')
  disk.close(disk.open('/a/b/new', 'create'))
  expect(() => disk.rename('/a/b/new', '/a/b/old')).toThrow('EBUSY')
  disk.sync(file, () => {})
  disk.close(file)
  for (const path of disk.files()) disk.unlink(path)
  expect(() => disk.rename('/a', '/c')).toThrow('EBUSY')
  expect(() => disk.rmdir('/a/b')).toThrow('ENOTEMPTY')
  disk.settle()
  disk.rename('/a', '/c')
  disk.rmdir('/c/b')
})

test('Windows does not sync a file that was opened for reading', () => {
  const disk = diskOf('windows')
  const done = vi.fn()
  disk.open('/file', 'create')
  disk.sync(disk.open('/file', 'read'), done)
  disk.settle()
  expect(done.mock.calls).toMatchObject([[{ code: 'EPERM' }]])
})
