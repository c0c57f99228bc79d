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
  const warnings: string[] = []
  const input = new RecordInput(
    { ...options, file },
    () => {},
    (warning) => warnings.push(warning),
  )
  await input.validateFile(new AbortController().signal)
  return { file, warnings, records: input.records() }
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

  test('is read to its new end, with a warning, if it grows', async () => {
    const { file, records, warnings } = await checked(content, options)
    appendFileSync(file, '30\n')
    expect(await Array.fromAsync(records)).toHaveLength(3)
    expect(warnings).toEqual([expect.stringContaining('is still growing')])
  })
})
