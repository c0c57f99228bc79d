/** The dialogs that create and delete a topic. */
import { PARTITIONS_MAX, type TopicDetails } from '../../shared/action-view.ts'
import { topicKey } from '../../shared/cluster-view.ts'
import { plural } from '../../shared/quantities.ts'
import { formatCliCommand } from '../commands.ts'
import type { Dialog } from '../dialog-view.ts'
import { runAction } from '../dialog.ts'
import { type Child, h } from '../element.ts'
import type { PageContext } from '../page-context.ts'
import { OVERVIEW_ROUTE, topicRoute } from '../route.ts'
import { Query } from '../query.ts'
import { renderWarning, renderInput, withLabel, renderName, renderLoadingOrError } from './dialog-parts.ts'

const GROUPS_LISTED_MAX = 5
const PURPOSE_BY_ROLE = {
  retry: 'for messages that wait for a retry',
  'dead-letters': 'for its dead letters',
  'job-retries': 'for jobs that wait for a retry',
  'job-schedule': 'to schedule its retries',
  control: 'to know which queues are paused',
  redriven: 'to know which dead letters were redriven',
  store: 'for its state. To make it start again, use millrace group reset instead',
} as const

export function createTopicDialog(context: PageContext): Dialog {
  const { store } = context
  const typed = { topic: '', partitions: '', replicationFactor: '' }
  const field = (
    key: keyof typeof typed,
    properties: Parameters<typeof renderInput>[2],
  ): ReturnType<typeof renderInput> => {
    const onInput = (text: string): void => {
      typed[key] = text
      context.draw()
    }
    return renderInput(typed[key], onInput, properties)
  }
  const number = { type: 'number', min: 1, placeholder: 'default' }
  return () => {
    const topic = typed.topic.trim()
    const [partitions, replicationFactor] = [
      parseOptionalNumber(typed.partitions),
      parseOptionalNumber(typed.replicationFactor),
    ]
    const isLegal = /^[\w.-]{0,249}$/.test(topic)
    const options = { partitions, 'replication-factor': replicationFactor }
    const press = async (): Promise<string> => {
      const text = await runAction('create-topic', { topic, partitions, replicationFactor })
      context.navigate(topicRoute(topic))
      return text
    }
    return {
      title: 'Create a topic',
      body: [
        withLabel(
          'Name',
          field('topic', {
            'data-first': true,
            'aria-describedby': 'name-rule',
            'aria-invalid': String(!isLegal),
          }),
        ),
        h(
          'p',
          { id: 'name-rule', class: isLegal ? 'note' : 'refusal' },
          'A name has up to 249 ASCII letters, digits, dots, dashes and underscores.',
        ),
        h(
          'div',
          { class: 'pair' },
          withLabel('Partitions', field('partitions', { ...number, max: PARTITIONS_MAX })),
          withLabel(
            'Replication factor',
            field('replicationFactor', { ...number, max: store.cluster?.brokers.length }),
          ),
        ),
      ],
      command: formatCliCommand('topic create', topic === '' ? 'NAME' : topic, options, store.addresses),
      button: { label: 'Create', isReady: topic !== '' && isLegal, press },
    }
  }
}

export function deleteTopicDialog(context: PageContext, topic: string): Dialog {
  const details = new Query<TopicDetails>('/dashboard/topic', context.draw)
  details.load({ topic })
  let typed = ''
  const onInput = (text: string): void => {
    typed = text
    context.draw()
  }
  const press = async (): Promise<string> => {
    const text = await runAction('delete-topic', { topic, topicId: details.answer!.topicId })
    context.navigate(OVERVIEW_ROUTE)
    return text
  }
  return () => ({
    title: ['Delete ', renderName(topic), '?'],
    body: [
      renderWarning(renderDeletionImpact(context, topic), ' This can’t be undone.'),
      withLabel('Type the topic’s name to confirm', renderInput(typed, onInput, { 'data-first': true })),
      details.error !== null && renderLoadingOrError(details),
    ],
    command: formatCliCommand('topic delete', topic, {}, context.store.addresses),
    button: {
      label: 'Delete the topic',
      isHarmful: true,
      isReady: details.answer !== null && typed.trim() === topic,
      press,
    },
  })
}

function renderDeletionImpact({ store }: PageContext, topic: string): Child {
  const owner = store.topics.get(topicKey(topic))?.owner ?? null
  const records = store.topics.get(topicKey(topic))?.records ?? null
  const groups = [...store.readings.values()].filter((reading) => reading.topic === topic)
  const named = groups
    .slice(0, GROUPS_LISTED_MAX)
    .map(({ group }, index) => [index > 0 && ', ', renderName(group)])
  return [
    `The topic is deleted with ${records === null ? 'all its records' : `its ${plural(records, 'record')}`}.`,
    owner !== null && [' The group ', renderName(owner.group), ` needs it ${PURPOSE_BY_ROLE[owner.role]}.`],
    owner === null &&
      groups.length > 0 && [
        groups.length === 1 ? ' It is read by the group ' : ' It is read by the groups ',
        named,
        groups.length > GROUPS_LISTED_MAX ? ` and ${groups.length - GROUPS_LISTED_MAX} more.` : '.',
      ],
  ]
}

function parseOptionalNumber(text: string): number | null {
  return text === '' ? null : Number(text)
}
