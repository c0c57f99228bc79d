import { appendFileSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { type InputOptions, RecordInput } from '../../src/records/record-input.ts'

function temporaryPath(): string {
  const directory = mkdtempSync(join(tmpdir(), 'millrace-input-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return join(directory, 'input')
}

async function checked(content: string, options: InputOptions) {
  const file = temporaryPath()
  writeFileSync(file, content)
  const input = new RecordInput({ ...options, file }, () => {})
  await input.validateFile(new AbortController().signal)
  return { file, records: input.records() }
}

describe.each<[string, InputOptions, string]>([
  ['lines', {}, '10\n20\n'],
  ['CSV', { csv: true }, 'id\n10\n20\n'],
])('a file of %s that changes after its check', (_format, options, content) => {
  test.each([0, content.length - 2])(
    'fails if it is cut to %i bytes, and gives no cut line',
    async (size) => {
      const { file, records } = await checked(content, options)
      truncateSync(file, size)
      const values: string[] = []
      const reading = Array.fromAsync(records, ({ value }) => values.push(String(value)))
      await expect(reading).rejects.toThrow('was truncated')
      expect(values.join()).not.toContain('2')
    },
  )

  test('fails if it is overwritten', async () => {
    const { file, records } = await checked(content, options)
    writeFileSync(file, `${content.replace('10', '30')}40\n`)
    await expect(records.next()).rejects.toThrow('was changed')
  })

  test('fails before its first record if it has grown', async () => {
    const { file, records } = await checked(content, options)
    appendFileSync(file, '3')
    await expect(records.next()).rejects.toThrow('was changed')
  })
})
