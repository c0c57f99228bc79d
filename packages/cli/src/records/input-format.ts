/** Rejects input that `produce` would cut into meaningless lines: binary files, and JSON that is not one value per line. Pure. */
import { CliError } from '../program/cli-error.ts'
import { JsonScanner } from './json-splitter.ts'
import { badLineError } from './record-line.ts'

const SAVE_AS_CSV = 'Save it as CSV in UTF-8, or unpack it, and add --csv.'
const BINARY_FORMATS = [
  ['\x1f\x8b\x08', 'compressed with gzip', 'Unpack it: `gzip -dc FILE | millrace produce …`.'],
  ['\x28\xb5\x2f\xfd', 'compressed with Zstandard', 'Unpack it: `zstd -dc FILE | millrace produce …`.'],
  ['PK\x03\x04', 'a workbook (.xlsx, .ods) or a zip archive', SAVE_AS_CSV],
  ['\xd0\xcf\x11\xe0', 'an Excel workbook (.xls)', SAVE_AS_CSV],
  ['PAR1\x15', 'a Parquet file', 'Convert it to CSV or JSON lines.'],
] as const

/** The start of an object or array. Log lines such as `[INFO] up` and `[12:00] up` start differently. */
const JSON_START =
  /^\s*(?:\{\s*(?:"|$|\/[/*]|\}\s*[,{])|\[\s*(?:[[{"]|$|\/[/*]|(?:-?[\d.]+|true|false|null)\s*(?:,|$)))/
const [SPACE, OPEN_BRACKET, OPEN_BRACE] = Buffer.from(' [{')
const LAYOUT_HINT =
  'Add --json-values to store each JSON object whole, --json-array to store each element of an array, or --lines to store each line as it is.'

/** @throws CliError */
export function requireText(head: Buffer): void {
  const start = head.toString('latin1', 0, 8)
  const [, name, hint] = BINARY_FORMATS.find(([signature]) => start.startsWith(signature)) ?? []
  if (name !== undefined) throw new CliError('BAD_ENCODING', `the input is ${name}, not text`, hint)
}

/** @throws CliError if the line has only the start of a JSON value, or several, or objects that may each be a record */
export function requireOneValue(line: Buffer, lineNumber: number, hasSchema: boolean): void {
  const first = line.find((byte) => byte > SPACE!)
  if (first !== OPEN_BRACE && first !== OPEN_BRACKET) return
  const scanner = new JsonScanner()
  const end = scanner.findEnd(line, line.indexOf(first!))
  if (end === line.length && first === OPEN_BRACE) return
  const text = line.toString('latin1')
  // A string can't continue in the next line, so a line that ends in one is not a part of a JSON text.
  if (!JSON_START.test(text) || scanner.isInString) return
  const reject = (problem: string): CliError => badLineError(lineNumber, problem, LAYOUT_HINT)
  if (end < 0) throw reject('starts a JSON value that does not end in that line')
  if (/^\s*(?:,\s*$|,?\s*[[{])/.test(text.slice(end))) throw reject('is not just one JSON value')
  if (!hasSchema && /^\s*\[\s*\{\s*"/.test(text)) throw reject('can be one record or several')
}
