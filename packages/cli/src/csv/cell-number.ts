/** Reads numbers as people and spreadsheets write them. The digits stay text, so nothing is rounded. Pure. */

export type DecimalSeparator = '.' | ','

const PLAIN_INTEGER = /^-?(?:0|[1-9]\d*)$/
/** Three digits after the separator can also be a group of thousands. */
const PLAIN_FRACTION = /^-?(?:0|[1-9]\d*)[.,](?:\d\d?|\d{4,})$/
const NUMBER_PATTERNS = {
  '.': /^([-+−]?)([\d,'’ \u00a0\u202f]*)(?:\.(\d+))?([eE][-+]?\d{1,3})?$/,
  ',': /^([-+−]?)([\d.'’ \u00a0\u202f]*)(?:,(\d+))?([eE][-+]?\d{1,3})?$/,
}
/** Groups of three digits, or the groups of two that India uses before the last one. */
const GROUPED = /^[1-9]\d{0,2}(\D)\d{3}(?:\1\d{3})*$|^[1-9]\d?(?:,\d{2})+,\d{3}$/
/** Phone numbers, IP addresses and codes such as 12E5, which only a declared type makes numbers. */
const CODE = /^\+|^-?0\d|^\d+(?: \d+)+$|^\d+(?:\.\d+){3}$|^\d+[eE]\d+$|^\([^.,]*$|^[^.,]*-$/
const LENGTH_MAX = 1000

/**
 * Returns the cell as a JSON number, or null if it is not a number with this decimal separator.
 * @param isDeclared whether the column is known to hold numbers. Only then are 007, +49 and (12) numbers.
 */
export function readNumber(cell: string, separator: DecimalSeparator, isDeclared: boolean): string | null {
  if (cell.length > LENGTH_MAX) return null
  if (PLAIN_INTEGER.test(cell)) return cell
  if (PLAIN_FRACTION.test(cell)) return cell.includes(separator) ? cell.replace(',', '.') : null
  if (!isDeclared && CODE.test(cell)) return null
  const signed = cell.replace(/^\((.+)\)$|^(.+)-$/, '-$1$2')
  const [, sign, whole, fraction, exponent = ''] = NUMBER_PATTERNS[separator].exec(signed) ?? []
  if (whole === undefined || (whole === '' && fraction === undefined)) return null
  if (/\D/.test(whole) && (exponent !== '' || !GROUPED.test(whole))) return null
  const digits = whole.replaceAll(/\D/g, '').replace(/^0+/, '') || '0'
  return `${sign === '' || sign === '+' ? '' : '-'}${digits}${fraction === undefined ? '' : `.${fraction}`}${exponent}`
}

/** Whether the cell can also be a list of two whole numbers, as 1,3 can. */
export function looksLikeList(cell: string): boolean {
  return /^(?:0,[1-9]|[1-9]\d*,[1-9]\d*)$/.test(cell)
}

/** Writes a JSON number without an exponent. */
export function withoutExponent(number: string): string {
  const [, sign, whole, fraction = '', exponent] = /^(-?)(\d+)(?:\.(\d+))?[eE](.+)$/.exec(number) ?? []
  if (whole === undefined) return number
  const point = whole.length + Number(exponent)
  const digits = '0'.repeat(Math.max(0, 1 - point)) + (whole + fraction).padEnd(point, '0')
  const at = Math.max(1, point)
  return `${sign}${digits.slice(0, at).replace(/^0+(?=\d)/, '')}${at < digits.length ? '.' : ''}${digits.slice(at)}`
}

/** Writes a JSON number such as 1001.0 or 1e+05 as an integer. Returns any other text as it is. */
export function plainNumber(text: string): string {
  if (!/^-?\d+(?:\.\d+)?(?:[eE]\+\d\d?)?$/.test(text)) return text
  return /^(-?\d+)(?:\.0+)?$/.exec(withoutExponent(text))?.[1] ?? text
}

/** Whether this is how a spreadsheet shortens a number of 12 to 21 digits, such as 1.23457E+18 for an id. */
export function isShortenedInteger(cell: string): boolean {
  const [, fraction = '', exponent] = /^-?\d(?:[.,](\d+))?[eE]\+(1[1-9]|20)$/.exec(cell) ?? []
  return exponent !== undefined && fraction.length < Number(exponent)
}

/** Whether a JSON number is an integer that readers with 64-bit floats would round. */
export function isUnsafeInteger(number: string): boolean {
  return number.length > 15 && PLAIN_INTEGER.test(number) && !Number.isSafeInteger(Number(number))
}
