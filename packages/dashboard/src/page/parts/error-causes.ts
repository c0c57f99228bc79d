/** The causes of a dead letter's error. NestJS's details, such as a failed validation's findings, are among them. */
import type { LetterDetails } from '../../shared/letter-view.ts'
import { plainLines } from '../../shared/plain-text.ts'
import { type Child, h } from '../element.ts'

export function causes({ stacktrace }: LetterDetails): Child {
  return causesIn(stacktrace).map((cause) =>
    h(
      'p',
      { class: 'cause' },
      h('span', { class: 'note' }, 'Caused by: '),
      h('bdi', null, plainLines(cause)),
    ),
  )
}

/** Each cause's text, without its stack frames. */
export function causesIn(stacktrace: string): string[] {
  const [, ...stacks] = stacktrace.split('\nCaused by: ')
  return stacks.map((stack) => stack.split(/\n(?: {4}|\t)at /, 1)[0]!)
}
