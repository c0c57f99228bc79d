/** One whole record, with buttons to copy it, send it again, or edit it. */
import { recordJson, sendCommand } from '../commands.ts'
import { copyDialog } from '../dialogs/copy-dialog.ts'
import { type Child, type Description, h } from '../element.ts'
import { button, copyButton, link, type PageContext } from '../page-context.ts'
import { draftOf } from '../record-draft.ts'
import { plainText } from '../../shared/plain-text.ts'
import { ago, fullTime } from '../../shared/quantities.ts'
import type { RecordView } from '../../shared/record-view.ts'
import { draftForm } from './draft-form.ts'
import { FieldText } from './field-text.ts'

interface Texts {
  readonly key: FieldText
  readonly value: FieldText
  readonly headers: readonly FieldText[]
}

const textsOf = new WeakMap<RecordView, Texts>()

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
      (draft === null ? view(context, topic, record) : draftForm(context, topic, draft)),
  )
}

export function recordFields(context: PageContext, record: RecordView): Description {
  const { draw } = context
  const { decoded } = record
  const json = decoded?.value?.json ?? null
  const texts = textsOf.get(record) ?? {
    key: new FieldText(record.key, draw, decoded?.key),
    value: new FieldText(record.value, draw, decoded?.value),
    headers: record.headers.map(({ value }) => new FieldText(value, draw)),
  }
  textsOf.set(record, texts)
  return h(
    'dl',
    null,
    h('dt', null, 'Key', decoded?.key !== undefined && texts.key.facts()),
    h('dd', null, texts.key.describe()),
    record.headers.map((header, index) => [
      h('dt', { key: `header ${index}`, class: 'header' }, h('bdi', null, plainText(header.key))),
      h('dd', { key: `header ${index}` }, texts.headers[index]!.describe()),
    ]),
    h('dt', { key: 'value' }, 'Value', texts.value.facts(), json !== null && copyButton(context, json)),
    h('dd', { key: 'value' }, texts.value.describe()),
  )
}

function view(context: PageContext, topic: string, record: RecordView): Child {
  const { store } = context
  const { timestamp } = record
  const canWrite = store.canChange(topic, 'Write')
  const copy = (isElsewhere: boolean) => () => context.open(copyDialog(context, topic, record, isElsewhere))
  return [
    h(
      'p',
      { class: 'when' },
      timestamp < 0 ? 'Without a time' : `${fullTime(timestamp)}, ${ago(timestamp, store.now)}`,
    ),
    h(
      'p',
      { class: 'actions' },
      canWrite && button('Send again', copy(false)),
      canWrite && button('Edit and send', () => context.edit(draftOf(record))),
      store.canAct && button('Send to another topic', copy(true)),
      copyButton(context, () => recordJson(record), 'Copy as JSON'),
      copyButton(
        context,
        () => sendCommand(topic, record, store.addresses, { raw: true }),
        'Copy as command',
      ),
    ),
    recordFields(context, record),
  ]
}
