/** The form for editing a record before sending it. Binary fields can't be edited and stay as they are. */
import { formatProduceCommand } from '../commands.ts'
import { type VNode, h } from '../element.ts'
import { usesCrlf } from '../field-draft.ts'
import {
  renderButton,
  renderCopyButton,
  type PageContext,
  schemaLookupError,
  schemaSubjectsOf,
} from '../page-context.ts'
import { type RecordDraft, toProduceCliOptions, suggestSchema } from '../record-draft.ts'
import type { FieldView, HeaderView } from '../../shared/record-view.ts'
import type { RecordPart } from '../../shared/schema-view.ts'

/** An input element removes these. */
const LINE_BREAK = /[\r\n]/
const UNEDITABLE_TEXT = 'Text with line breaks that a browser would change: sent unchanged.'

export function renderDraftForm(context: PageContext, topic: string, draft: RecordDraft): VNode {
  const { setDraft, send } = context
  // Handlers read the draft from the context, because `draft` goes stale if several events arrive between renders.
  const current = (): RecordDraft => context.draft ?? draft
  const change = (part: Partial<RecordDraft>): void => setDraft({ ...current(), ...part })
  const changeHeader = (index: number, part: Partial<HeaderView>): void =>
    change({ headers: current().headers.with(index, { ...current().headers[index]!, ...part }) })
  const options = (): ReturnType<typeof toProduceCliOptions> =>
    toProduceCliOptions(current(), schemaSubjectsOf(context))
  return h(
    'form',
    {
      class: 'draft',
      onsubmit: (event: Event) => {
        event.preventDefault()
        send(current())
      },
    },
    renderFieldInput('Key', draft.key, (key) => change({ key, partition: null })),
    renderSchemaCheckbox(context, 'key', current, change),
    renderFieldInput('Value', draft.value, (value) => change({ value }), true),
    renderSchemaCheckbox(context, 'value', current, change),
    draft.headers.map(({ key, value }, index) =>
      h(
        'p',
        { key: index, class: 'header' },
        renderTextInput('Header', key, (text) => changeHeader(index, { key: text })),
        typeof value === 'object' && value !== null
          ? h('span', { class: 'note' }, 'bytes')
          : renderTextInput('Value of the header', value ?? '', (text) =>
              changeHeader(index, { value: text }),
            ),
        h(
          'button',
          {
            type: 'button',
            class: 'quiet',
            onclick: () => change({ headers: current().headers.toSpliced(index, 1) }),
          },
          'Remove',
        ),
      ),
    ),
    draft.refusal !== undefined && h('p', { key: 'refusal', class: 'refusal', role: 'alert' }, draft.refusal),
    h(
      'p',
      { key: 'actions', class: 'actions' },
      h('button', { class: 'main' }, 'Send'),
      renderButton('Add a header', () => change({ headers: [...current().headers, { key: '', value: '' }] })),
      renderButton('Cancel', () => setDraft(null)),
      options() !== null &&
        renderCopyButton(
          context,
          () => formatProduceCommand(topic, current(), context.store.addresses, options() ?? {}),
          'Copy as command',
        ),
      h(
        'span',
        { class: 'note' },
        draft.partition === null ? 'The key decides the partition.' : `Goes to partition ${draft.partition}.`,
      ),
    ),
  )
}

/** The checkbox also appears if the schemas can't be loaded, so that the user can uncheck it and send raw text. */
function renderSchemaCheckbox(
  context: PageContext,
  part: RecordPart,
  current: () => RecordDraft,
  change: (part: Partial<RecordDraft>) => void,
): VNode | null {
  const draft = current()
  const offer = suggestSchema(draft, part, schemaSubjectsOf(context))
  if (typeof draft[part] !== 'string' || (offer === null && schemaLookupError(context) === null)) return null
  const checked = !draft.raw.includes(part)
  const onchange = (event: Event): void => {
    const others = current().raw.filter((each) => each !== part)
    change({ raw: (event.target as HTMLInputElement).checked ? others : [...others, part] })
  }
  const onMessage = (text: string): void => change({ messages: { ...current().messages, [part]: text } })
  return h(
    'p',
    { key: `${part} schema`, class: 'encoding' },
    h(
      'label',
      null,
      h('input', { type: 'checkbox', checked, onchange }),
      `Encode this JSON with ${offer?.name ?? 'the topic’s schema, if it has one'}`,
    ),
    checked &&
      offer?.hasMessages === true &&
      renderTextInput('Message, if not the first', draft.messages?.[part] ?? '', onMessage),
  )
}

function renderFieldInput(
  label: string,
  field: FieldView,
  onChange: (field: FieldView) => void,
  isLong = false,
): VNode {
  const id = `draft-${label.toLowerCase()}`
  const isBytes = typeof field === 'object' && field !== null
  const text = typeof field === 'string' ? field : ''
  // A text area turns each CR into LF, so CRLF is restored after an edit.
  const isCrlf = isLong && usesCrlf(text)
  const shown = isCrlf ? text.replaceAll('\r\n', '\n') : text
  const onInput = (typed: string): void => onChange(isCrlf ? typed.replaceAll('\n', '\r\n') : typed)
  const input =
    isBytes || (isLong ? /\r/ : LINE_BREAK).test(shown)
      ? h('span', { key: 'bytes', class: 'note' }, isBytes ? 'Binary data: sent unchanged.' : UNEDITABLE_TEXT)
      : h(isLong ? 'textarea' : 'input', {
          id,
          rows: isLong ? 8 : null,
          value: shown,
          placeholder: field === null ? 'null' : null,
          spellcheck: false,
          oninput: (event: Event) => onInput((event.target as HTMLInputElement).value),
        })
  return h(
    'div',
    { key: label, class: 'field' },
    h('label', { for: id }, label),
    input,
    h(
      'label',
      { class: 'null' },
      h('input', {
        type: 'checkbox',
        checked: field === null,
        onchange: (event: Event) => onChange((event.target as HTMLInputElement).checked ? null : ''),
      }),
      'null',
    ),
  )
}

function renderTextInput(label: string, value: string, onChange: (text: string) => void): VNode {
  if (LINE_BREAK.test(value)) return h('span', { key: label, class: 'note' }, UNEDITABLE_TEXT)
  return h('input', {
    key: label,
    'aria-label': label,
    placeholder: label,
    value,
    oninput: (event: Event) => onChange((event.target as HTMLInputElement).value),
  })
}
