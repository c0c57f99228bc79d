import { mkdirSync, mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { StateFileError } from '@millrace/base'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { nodeStateFiles } from '../../src/sqlite/state-files.ts'

let folder

beforeEach(() => {
  folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-state-'))
})

afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  folder.remove()
})

const open = () => nodeStateFiles.open(folder.path, 'p')
const pathOf = (suffix = '') => join(folder.path, `p.sqlite${suffix}`)
const row = (key, value = key, dueMs = 5) => ({ key, value, dueMs, hash: 3 })
const fileError = (isDamaged) =>
  expect.objectContaining({ name: 'StateFileError', isDamaged, message: expect.stringContaining(pathOf()) })

function saved(rows) {
  const file = open()
  const table = file.table('sums')
  file.save('saved', () => table.put(rows))
  return { file, table }
}

function useFolderAsTmpdir() {
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, folder.path)
}

it('keeps every byte of keys and values, and their order, until the file is removed', () => {
  const bytes = ['\0', '\x01', '\x02', '7', '\xff']
  const keysFrom = (prefix) => [
    prefix,
    ...(prefix.length < 3 ? bytes.flatMap((byte) => keysFrom(prefix + byte)) : []),
  ]
  const rows = keysFrom('').map((key) => row(key))
  saved(rows).file.close()
  expect(nodeStateFiles.exists(folder.path, 'p')).toBe(true)
  const file = open()
  const table = file.table('sums')
  expect(file.metadata).toBe('saved')
  expect(rows.flatMap(({ key }) => table.getRowOrNeighbours(key))).toEqual(rows)
  expect(table.listDueAfter(5, '\0', 150)).toEqual(rows.slice(2, 152))
  expect(file.table('Sums').getRowOrNeighbours('')).toEqual([])
  file.close({ removes: true })
  expect([nodeStateFiles.exists(folder.path, 'p'), readdirSync(folder.path)]).toEqual([false, []])
})

it('returns the neighbours of a deleted key, and lists only rows with a due time', () => {
  const { file, table } = saved([row('a'), row('b\0'), row('c', 'c', Infinity), row('d', 'd', -1)])
  file.save('again', () => table.put([row('a', 'new'), row('b\0', null)]))
  expect(table.getRowOrNeighbours('b\0')).toEqual([row('c', 'c', Infinity), row('a', 'new')])
  expect(table.listDueAfter(-9, '', 9).map(({ key }) => key)).toEqual(['d', 'a'])
  file.close()
})

it('saves neither rows nor metadata if a save fails', () => {
  const { file, table } = saved([row('a')])
  const error = new StateFileError('corrupt', true)
  const write = () => {
    table.put([row('a', 'lost')])
    throw error
  }
  expect(() => file.save('lost', write)).toThrow(error)
  file.close()
  const next = open()
  expect([next.metadata, next.table('sums').getRowOrNeighbours('a')]).toEqual(['saved', [row('a')]])
  next.close()
})

it.each([false, true])('merges the last staged row of each key, in two tables (locked: %s)', (isLocked) => {
  const owner = isLocked ? saved([]).file : null
  const file = open()
  const tables = [file.table('sums'), file.table('seen')]
  for (const table of tables) {
    table.stage([row(''), row('a'), row('\xff')])
    table.stage([row('a', null), row('\xff', 'new')])
  }
  expect(readdirSync(folder.path).includes('p.sqlite-staged')).toBe(!isLocked)
  for (const table of tables) {
    expect([...table.mergeStaged(), ...table.mergeStaged()]).toEqual([{ keys: 2, bytes: 4, checksum: 6 }])
    expect(table.listDueAfter(0, '', 9)).toEqual([row(''), row('\xff', 'new')])
  }
  expect(readdirSync(folder.path)).not.toContain('p.sqlite-staged')
  file.table('later').stage([row('a')])
  file.close({ removes: true })
  owner?.close()
  expect(readdirSync(folder.path)).toEqual(isLocked ? ['p.sqlite'] : [])
})

it.each(['', '-staged'])('discards a corrupt file p.sqlite%s', (suffix) => {
  writeFileSync(pathOf(suffix), 'not a database'.repeat(100))
  const file = open()
  file.close()
  expect([file.metadata, readdirSync(folder.path)]).toEqual([null, ['p.sqlite']])
})

it('reports a corrupt number as damage, and leaves a corrupt value to the caller', () => {
  saved([row('a'), row('b')]).file.close()
  const database = new DatabaseSync(pathOf())
  database.exec(`update t73756d73 set hash = 1 << 60 where key = 'a'; update t73756d73 set value = null`)
  database.close()
  const { file, table } = saved([])
  expect(() => table.getRowOrNeighbours('a')).toThrow(fileError(true))
  expect(() => table.listDueAfter(0, '', 9)).toThrow(fileError(true))
  expect(table.getRowOrNeighbours('b')).toEqual([row('b', null)])
  file.close()
})

it("reports a path that it can't open, and removes nothing", () => {
  mkdirSync(pathOf())
  writeFileSync(pathOf('-wal'), '')
  expect(open).toThrow(fileError(false))
  expect(readdirSync(folder.path)).toHaveLength(2)
})

it('names the Node version that has SQLite', () => {
  vi.spyOn(process, 'getBuiltinModule').mockReturnValueOnce(undefined)
  expect(open).toThrow('needs Node 22.15')
})

it('defaults to a directory for this user in the temporary directory', () => {
  useFolderAsTmpdir()
  nodeStateFiles.open(undefined, 'p').close()
  expect(nodeStateFiles.exists(undefined, 'p')).toBe(true)
  expect(readdirSync(folder.path)).toEqual([`millrace-state-${process.getuid?.() ?? 'user'}`])
})

it.runIf('getuid' in process)(
  "rejects another user's directory, unless the application has chosen it",
  () => {
    useFolderAsTmpdir()
    const otherUid = process.getuid() + 1
    vi.spyOn(process, 'getuid').mockReturnValue(otherUid)
    expect(() => nodeStateFiles.open(undefined, 'p')).toThrow('belongs to another user')
    expect(() => open().close()).not.toThrow()
  },
)
