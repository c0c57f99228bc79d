/** One whole record, with buttons to copy it, send it again, or edit it. */
import { recordJson, sendCommand } from '../commands.ts'
import { type Description, h } from '../element.ts'
import { jsonTokens } from '../json-text.ts'
import { copyButton, link, type PageContext } from '../page-context.ts'
import { plainLines, plainText } from '../../shared/plain-text.ts'
import { ago, fullTime, size } from '../../shared/quantities.ts'
import type { FieldView, RecordView } from '../../shared/record-view.ts'
import { draftForm } from './draft-form.ts'

/** Longer values would take seconds to draw. */
const SHOWN_CHARACTERS = 100_000

export function recordDetail(context: PageContext, topic: string): Description {
  const { record, place, draft } = context
  const { partition, offset } = place.record!
  return h(
    'article',
    { class: 'record', key: `${partition}-${offset}`, 'aria-labelledby': 'record' },
    h(
      'header',
      null,
      h('h3', { id: 'record', tabindex: -1 }, `Partition ${partition}, offset ${offset}`),
      link(context, { record: null }, { class: 'close', 'aria-label': 'Close the record' }, '×'),
    ),
    record === null && h('p', { class: 'none' }, 'Reading it…'),
    typeof record === 'string' && h('p', { class: 'progress error', role: 'alert' }, record),
    record !== null &&
      typeof record === 'object' &&
      (draft === null ? view(context, topic, record) : draftForm(context, draft)),
  )
}

function view(context: PageContext, topic: string, record: RecordView): Child[] {
  const { store } = context
  const { timestamp, key, value, headers, partition } = record
  const isReadOnly = store.cluster?.isReadOnly ?? true
  const again = { partition, key, value, headers }
  return [
    h(
      'p',
      { class: 'when' },
      timestamp < 0 ? 'Without a time' : `${fullTime(timestamp)}, ${ago(timestamp, store.now)}`,
    ),
    h(
      'p',
      { class: 'actions' },
      copyButton(context, recordJson(record), 'Copy as JSON'),
      copyButton(context, sendCommand(topic, record, store.cluster?.addresses ?? []), 'Copy as command'),
      !isReadOnly && h('button', { type: 'button', onclick: () => context.send(again) }, 'Send again'),
      !isReadOnly && h('button', { type: 'button', onclick: () => context.edit(again) }, 'Edit and send'),
    ),
    h(
      'dl',
      null,
      h('dt', null, 'Key'),
      h('dd', null, field(key)),
      headers.map((header, index) => [
        h('dt', { key: `header ${index}`, class: 'header' }, h('bdi', null, plainText(header.key))),
        h('dd', { key: `header ${index}` }, field(header.value)),
      ]),
      h('dt', { key: 'value' }, `Value${sizeText(value)}`),
      h('dd', { key: 'value' }, field(value)),
    ),
  ]
}

type Child = Parameters<typeof h>[2]

function sizeText(value: FieldView): string {
  if (value === null) return ''
  const bytes =
    typeof value === 'string' ? new TextEncoder().encode(value).length : (value.base64.length * 3) / 4
  return `, ${size(Math.floor(bytes))}`
}

function field(value: FieldView): Description {
  if (value === null) return h('pre', { class: 'null' }, 'null')
  if (typeof value !== 'string')
    return h('pre', { tabindex: 0 }, h('span', { class: 'note' }, 'bytes, in base64\n'), cut(value.base64))
  const tokens = value.length > SHOWN_CHARACTERS ? null : jsonTokens(value)
  if (tokens === null) return h('pre', { tabindex: 0, dir: 'auto' }, cut(plainLines(value)))
  return h(
    'pre',
    { tabindex: 0 },
    tokens.map(({ kind, text }) => (kind === 'mark' ? text : h('span', { class: kind }, plainText(text)))),
  )
}

function cut(text: string): string {
  if (text.length <= SHOWN_CHARACTERS) return text
  return `${text.slice(0, SHOWN_CHARACTERS)}\n… ${size(text.length - SHOWN_CHARACTERS)} more: copy it to see all`
}
