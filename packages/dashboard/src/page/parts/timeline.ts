/** The cluster's recent events, such as elections, ISR changes and rebalances. */
import type { EventKind } from '../../shared/cluster-view.ts'
import { type Description, h } from '../element.ts'
import type { PageContext } from '../page-context.ts'
import { clockTime } from '../../shared/quantities.ts'

const SHOWN = 60

const KINDS: Readonly<Record<EventKind, string>> = {
  broker: 'broker',
  election: 'election',
  isr: 'in sync',
  rebalance: 'rebalance',
  topic: 'topic',
  watch: 'dashboard',
  action: 'dashboard',
}

export function timeline({ store }: PageContext): Description {
  const events = store.events.slice(-SHOWN).toReversed()
  return h(
    'section',
    { class: 'timeline', 'aria-labelledby': 'timeline' },
    h('header', null, h('h2', { id: 'timeline' }, 'What happened')),
    h(
      'ol',
      { tabindex: 0, 'aria-labelledby': 'timeline' },
      events.map(({ id, at, kind, text }) =>
        h(
          'li',
          { key: id, class: kind },
          h('time', { datetime: new Date(at).toISOString() }, clockTime(at, store.now)),
          h('span', { class: 'kind' }, KINDS[kind]),
          h('span', { class: 'text' }, text),
        ),
      ),
    ),
  )
}
