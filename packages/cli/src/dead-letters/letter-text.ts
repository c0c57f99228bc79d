/** Dead letters and plans as they are printed. Whatever comes from a record is escaped. Pure. */
import type { DeadLetter, RedrivePlan } from '@millrace/consumer-client'
import { printedRecord, timestampText, visibleText } from '../records/record-format.ts'
import { plainLines, plainText } from '../terminal/plain-text.ts'
import { table } from '../terminal/table.ts'
import { formatCount, plural } from '../terminal/units.ts'
import { errorText, placeText } from './letter-options.ts'

const KEY_CHARACTERS_MAX = 24
const ERROR_CHARACTERS_MAX = 80
const PLAN_ERRORS_MAX = 10

/** `key`, `value` and `headers` are the original record's, in the form that `consume` prints. */
export function letterJson(letter: DeadLetter): object {
  const { topic, partition, isRedriven, failure } = letter
  return { topic, partition, ...original(letter), isRedriven, failure }
}

/** A row of `letterTable`. It does not keep the letter's batch in memory. */
export function letterRow(letter: DeadLetter): string[] {
  const { failure, isRedriven } = letter
  return [
    placeText(letter),
    timestampText(letter.timestamp).replace(/\.\d+Z$/, 'Z'),
    isRedriven ? 'redriven' : 'waiting',
    originText(letter),
    shortened(visibleText(original(letter).key), KEY_CHARACTERS_MAX),
    shortened(errorText(failure), ERROR_CHARACTERS_MAX),
  ]
}

export function letterTable(rows: readonly (readonly string[])[]): string {
  return table(
    ['LETTER', 'FAILED', 'STATE', 'SOURCE', 'KEY', 'ERROR'].map((title) => ({ title })),
    rows,
  )
}

export function letterText(letter: DeadLetter): string {
  const { failure, isRedriven } = letter
  const { key, value, headers } = original(letter)
  const written = failure.timestamp === null ? '' : `, written ${timestampText(failure.timestamp)}`
  const fields: (readonly [name: string, text: string])[] = [
    ['letter', `${placeText(letter)} of ${letter.topic}, ${isRedriven ? 'redriven' : 'waiting'}`],
    ['source', plainText(originText(letter)) + written],
    ['failed', `${timestampText(letter.timestamp)}, after ${plural(failure.deliveryCount, 'attempt')}`],
    ['error', plainLines(errorText(failure))],
    ['key', visibleText(key)],
    ...headers.map((header) => ['header', `${plainText(header.key)}=${visibleText(header.value)}`] as const),
    ['value', typeof value === 'string' ? plainLines(value) : visibleText(value)],
    ...(failure.stacktrace === '' ? [] : [['stack', plainLines(failure.stacktrace)] as const]),
  ]
  // Further lines are indented, so that a record's text can't pass for a field.
  const indent = ' '.repeat(8)
  return fields
    .map(([name, text]) => name.padEnd(indent.length) + text.replaceAll('\n', `\n${indent}`))
    .join('\n')
}

export function planText({ group, topic, to, letters, redriven, sources, errors }: RedrivePlan): string {
  const targets = [...new Set(sources.map(({ target }) => target))].join(', ')
  const readers = to === 'source' ? 'where every group reads them again' : `which only group ${group} reads`
  const again = redriven === 0 ? '' : `\n${formatCount(redriven)} of them were redriven before`
  const head = `${plural(letters, 'dead letter')} from ${topic} to ${plainText(targets)}, ${readers}`
  const shown = errors.slice(0, PLAN_ERRORS_MAX)
  const rows = shown.map((error) => [
    formatCount(error.letters),
    error.topic,
    shortened(errorText(error), ERROR_CHARACTERS_MAX),
  ])
  for (const source of sources) {
    const listed = shown.reduce((sum, error) => sum + (error.topic === source.topic ? error.letters : 0), 0)
    if (listed < source.letters)
      rows.push([formatCount(source.letters - listed), source.topic, '(other errors)'])
  }
  const columns = [{ title: 'LETTERS', align: 'right' }, { title: 'SOURCE' }, { title: 'ERROR' }] as const
  return `${plainLines(head + again)}\n${table(columns, rows)}`
}

function original({
  offset,
  timestamp,
  key,
  value,
  originalHeaders,
}: DeadLetter): ReturnType<typeof printedRecord> {
  return printedRecord({ offset, timestamp, key, value, headers: originalHeaders })
}

/** In the form that `consume --format full` uses. */
function originText({ failure: { origin } }: DeadLetter): string {
  return `${origin.topic}-${origin.partition} @ ${origin.offset}`
}

function shortened(text: string, charactersMax: number): string {
  return text.length > charactersMax ? `${text.slice(0, charactersMax - 1).toWellFormed()}…` : text
}
