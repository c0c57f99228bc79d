import fs, { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, unlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { queryObjects } from 'node:v8'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { DescriptorCache, OpenFile } from '../../src/node/descriptor-cache.ts'

const CREATE = fs.constants.O_RDWR | fs.constants.O_CREAT
const MAX = 16

let root: string
let descriptors: DescriptorCache
beforeEach(() => {
  root = mkdtempSync(`${tmpdir()}/millrace-descriptors-`)
  descriptors = new DescriptorCache(MAX)
})
afterEach(() => rmSync(root, { recursive: true }))

function write(file: OpenFile, text: string): void {
  fs.writeSync(descriptors.getDescriptor(file, true), text, 0)
}

function read(file: OpenFile): string {
  const into = Buffer.alloc(100)
  return into.toString('utf8', 0, fs.readSync(descriptors.getDescriptor(file), into, 0, into.length, 0))
}

/** Uses so many others that a file at rest has no descriptor any more. */
function crowd(): void {
  for (let index = 0; index < 4 * MAX; index++) write(descriptors.open(`${root}/other-${index}`, CREATE), 'x')
}

describe('files beyond the budget of descriptors', () => {
  test('are read and written as if each had one', () => {
    const files = Array.from({ length: 10 * MAX }, (_, index) => descriptors.open(`${root}/${index}`, CREATE))
    for (const [index, file] of files.entries()) write(file, `text ${index}`)
    expect(files.map(read)).toEqual(files.map((_, index) => `text ${index}`))
    expect(descriptors.openCount).toBe(MAX)
    for (const file of files) descriptors.close(file)
    expect(descriptors.openCount).toBe(0)
  })

  test('are found where they were renamed to, alone or with their folder', () => {
    mkdirSync(`${root}/a`)
    const file = descriptors.open(`${root}/a/1`, CREATE)
    write(file, 'moved')
    crowd()
    expect(file.descriptor).toBeNull()
    renameSync(`${root}/a/1`, `${root}/a/2`)
    descriptors.onRenamed(`${root}/a/1`, `${root}/a/2`)
    renameSync(`${root}/a`, `${root}/b`)
    descriptors.onRenamed(`${root}/a`, `${root}/b`)
    expect(read(file)).toBe('moved')
  })

  test('keep their bytes when they lose their name, whatever has it then', () => {
    const file = descriptors.open(`${root}/name`, CREATE)
    write(file, 'former')
    crowd()
    descriptors.beforeUnlink(`${root}/name`)
    unlinkSync(`${root}/name`)
    write(descriptors.open(`${root}/name`, CREATE), 'latter')
    crowd()
    expect(read(file)).toBe('former')
  })

  test('are made once: one that is gone by another hand is missed, not made anew', () => {
    const file = descriptors.open(`${root}/gone`, CREATE)
    crowd()
    unlinkSync(`${root}/gone`)
    expect(() => read(file)).toThrow('ENOENT')
    expect(readdirSync(root)).not.toContain('gone')
  })

  test('keep the one that they have while it is held', () => {
    const file = descriptors.open(`${root}/held`, CREATE)
    file.holds++
    const { descriptor } = file
    crowd()
    expect(file.descriptor).toBe(descriptor)
  })
})

test('where the system has no descriptor left, files give some up', () => {
  const files = Array.from({ length: MAX - 1 }, (_, index) => descriptors.open(`${root}/${index}`, CREATE))
  const open = vi.spyOn(fs, 'openSync').mockImplementationOnce(() => {
    throw Object.assign(new Error('EMFILE'), { code: 'EMFILE' })
  })
  files.push(descriptors.open(`${root}/last`, CREATE))
  open.mockRestore()
  expect(descriptors.openCount).toBeLessThanOrEqual(MAX)
  for (const file of files) write(file, 'x')
  expect(files.map(read).join('')).toBe('x'.repeat(MAX))
})

test('files that were closed do not stay in memory', () => {
  const before = queryObjects(OpenFile, { format: 'count' })
  for (let round = 0; round < 100; round++) {
    const files = Array.from({ length: MAX / 2 }, (_, index) => descriptors.open(`${root}/${index}`, CREATE))
    for (const file of files) descriptors.close(file)
  }
  // The stack may still hold the last round.
  expect(queryObjects(OpenFile, { format: 'count' }) - before).toBeLessThan(MAX)
})

test('a thread with few open files also frees a descriptor when the system has none left', () => {
  for (const name of ['a', 'b', 'c']) descriptors.open(`${root}/${name}`, CREATE)
  const open = (): void => {
    if (descriptors.openCount === 3) throw Object.assign(new Error('EMFILE'), { code: 'EMFILE' })
  }
  expect(() => descriptors.retryAfterEviction(open)).not.toThrow()
})
