/** The dialogs that pause or resume a queue, and cancel a scheduled message or send it early. */
import type { QueueRequest, ScheduledRequest } from '../../shared/queue-view.ts'
import { formatCliCommand } from '../commands.ts'
import type { Dialog } from '../dialog-view.ts'
import { runAction } from '../dialog.ts'
import { type Child, h } from '../element.ts'
import { type PageContext, renderButton } from '../page-context.ts'
import { renderName } from './dialog-parts.ts'

type ScheduledKind = 'message' | 'recurring' | 'retry'

const CANCEL_TEXTS: Readonly<Record<ScheduledKind, string>> = {
  message: 'The message will not be sent. This can’t be undone.',
  recurring: 'No further occurrence will be sent, until an application registers the schedule again.',
  retry: 'The job gets no further attempt, and no dead letter. This can’t be undone.',
}
const SEND_TEXTS: Readonly<Record<ScheduledKind, string>> = {
  message: 'The message is sent as soon as a worker runs, instead of at its due time.',
  recurring: 'One more occurrence is sent as soon as a worker runs. The schedule stays as it is.',
  retry: 'The job’s next attempt starts as soon as a worker is free.',
}

export function renderPauseButton(
  context: PageContext,
  { group, topic }: QueueRequest,
  isPaused: boolean,
): Child {
  const [verb, label] = isPaused ? (['resume', 'Resume'] as const) : (['pause', 'Pause'] as const)
  const dialog: Dialog = () => ({
    title: [`${label} the queue `, renderName(topic), ' of ', renderName(group), '?'],
    body: h(
      'p',
      null,
      isPaused
        ? 'The group’s workers will take jobs again.'
        : 'The group’s workers will finish their active jobs, and take no others. Producers can still add jobs.',
    ),
    command: formatCliCommand(`queue ${verb}`, [group, topic], {}, context.store.addresses),
    button: { label, isReady: true, press: () => runAction(`${verb}-queue`, { group, topic }) },
  })
  return context.store.allowsActions && renderButton(`${label} queue`, () => context.openDialog(dialog))
}

/** @param message `name` is the id that the user sees. @param onDone is also called after a failure */
export function renderScheduledButtons(
  context: PageContext,
  { kind, name, ...request }: ScheduledRequest & { readonly kind: ScheduledKind; readonly name: string },
  onDone: () => void,
): Child {
  const commandOf = (verb: string): string =>
    formatCliCommand(`schedule ${verb}`, [request.topic, request.id], {}, context.store.addresses)
  const send: Dialog = () => ({
    title: ['Send ', renderName(name), ' now?'],
    body: h('p', null, SEND_TEXTS[kind]),
    command: commandOf('send-now'),
    button: {
      label: 'Send it now',
      isReady: true,
      press: () => runAction('send-scheduled', request).finally(onDone),
    },
  })
  const cancel: Dialog = () => ({
    title: ['Cancel ', renderName(name), '?'],
    body: h('p', null, CANCEL_TEXTS[kind]),
    command: commandOf('cancel'),
    button: {
      label: 'Remove it',
      isReady: true,
      isHarmful: true,
      press: () => runAction('cancel-scheduled', request).finally(onDone),
    },
  })
  return (
    context.store.allowsActions && [
      renderButton('Send now', () => context.openDialog(send), 'quiet'),
      renderButton('Cancel', () => context.openDialog(cancel), 'quiet'),
    ]
  )
}
