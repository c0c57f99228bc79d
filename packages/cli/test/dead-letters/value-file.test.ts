import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { readValueFile } from '../../src/dead-letters/value-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'value-file-'))
afterAll(() => rmSync(folder, { recursive: true }))

function read(content: string | Buffer, encoding = 'auto', old: string | Buffer = 'old'): Promise<Buffer> {
  writeFileSync(join(folder, 'value'), content)
  return readValueFile(join(folder, 'value'), encoding, Buffer.from(old))
}

test('text is the same however it was saved', async () => {
  const utf16 = (): Buffer => Buffer.from('\ufeffné\r\n', 'utf16le')
  for (const content of ['né', 'né\n', '\ufeffné\r\n', utf16(), utf16().swap16()])
    expect(String(await read(content))).toBe('né')
  expect(String(await read(Buffer.from('né', 'latin1'), 'windows-1252'))).toBe('né')
  expect(String(await read('né\n', 'auto', 'old\n'))).toBe('né\n')
})

test('bytes stay as they are, and what is ambiguous is refused', async () => {
  const bytes = Buffer.from([0xff, 0xfe, 0, 0x0a])
  expect(await read(bytes, 'binary', bytes)).toEqual(bytes)
  await expect(read(bytes, 'auto', bytes)).rejects.toThrow('is binary')
  await expect(read(Buffer.from('né', 'latin1'))).rejects.toThrow('not valid text')
  await expect(read('\n')).rejects.toThrow('is empty')
})
