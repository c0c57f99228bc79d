/** Recognizes from its first bytes what kind of file `produce` was given. Pure. */
import { CliError } from '../program/cli-error.ts'
import { isJson } from './json-text.ts'

const SAVE_AS_CSV = 'Save it as CSV in UTF-8, or unpack it, and add --csv.'
const BINARY_FORMATS = [
  ['\x1f\x8b\x08', 'compressed with gzip', 'Unpack it: `gzip -dc FILE | millrace produce …`.'],
  ['\x28\xb5\x2f\xfd', 'compressed with Zstandard', 'Unpack it: `zstd -dc FILE | millrace produce …`.'],
  ['PK\x03\x04', 'a workbook (.xlsx, .ods) or a zip archive', SAVE_AS_CSV],
  ['\xd0\xcf\x11\xe0', 'an Excel workbook (.xls)', SAVE_AS_CSV],
  ['PAR1\x15', 'a Parquet file', 'Convert it to CSV or JSON lines.'],
] as const

const SAMPLE_BYTES = 64 * 1024

/** @throws CliError */
export function requireText(head: Buffer): void {
  const start = head.toString('latin1', 0, 8)
  const [, name, hint] = BINARY_FORMATS.find(([signature]) => start.startsWith(signature)) ?? []
  if (name !== undefined) throw new CliError('BAD_ENCODING', `the input is ${name}, not text`, hint)
}

/** Returns a hint for input that is read line by line, but looks like another format. */
export function formatHint(head: Buffer, file: string | undefined): string | null {
  const text = head.toString('utf8', 0, SAMPLE_BYTES).trim()
  const lines = text.split(/[\r\n]+/, 21)
  if (
    /^\[\s*[{"\d[]/.test(text) &&
    (lines.length === 1 ? /^\[\s*\{/.test(text) : /^\[\s*(?:$|\{)/.test(lines[0]!) && !isJson(lines[0]!))
  )
    return 'this looks like a JSON array, but each line becomes a record; --json-array stores each element'
  if (/^[[{]/.test(text)) return null
  const rows = lines.slice(0, 20).map((line) => line.replaceAll(/"[^"]*"/g, 'x'))
  const isTable = (delimiter: string): boolean => {
    const names = rows[0]!.split(delimiter)
    const regular = rows.filter((row) => row.split(delimiter).length === names.length)
    return (
      names.length > 1 &&
      names.every((name) => /^\D.{0,40}$/.test(name)) &&
      regular.length > Math.max(1, rows.length / 2)
    )
  }
  if (!/\.[ct]sv$/i.test(file ?? '') && ![',', ';', '\t'].some(isTable)) return null
  return 'this looks like CSV, but each line becomes a record, the header too; --csv stores each row as an object'
}
