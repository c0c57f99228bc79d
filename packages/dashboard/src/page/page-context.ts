/** The state and actions that every part of the page can use. */
import type { ClusterStore } from './cluster-store.ts'
import type { Description } from './element.ts'
import { h } from './element.ts'
import { type Place, placeAddress } from './place.ts'
import type { RecordSearch } from './record-search.ts'
import type { RecordView, SendRequest } from '../shared/record-view.ts'

/** A record that is being edited before it is sent. */
export type Draft = Omit<SendRequest, 'topic'>

export interface PageContext {
  readonly store: ClusterStore
  readonly place: Place
  readonly search: RecordSearch | null
  /** The open record: null while it loads, or a string if it could not be read. */
  readonly record: RecordView | string | null
  readonly draft: Draft | null
  /** A short-lived message about the last action. */
  readonly notice: string | null
  /** @param isStep whether to add an entry to the browser's history; default true */
  go(change: Partial<Place>, isStep?: boolean): void
  edit(draft: Draft | null): void
  copy(text: string, what: string): void
  send(record: Draft): void
}

/** A real link, so that it can also be opened in another tab. */
export function link(
  { place, go }: PageContext,
  change: Partial<Place>,
  properties: Readonly<Record<string, unknown>>,
  ...children: Parameters<typeof h>[2][]
): Description {
  const onclick = (event: MouseEvent): void => {
    if (event.metaKey || event.ctrlKey || event.shiftKey || event.button !== 0) return
    event.preventDefault()
    go(change)
  }
  return h('a', { href: placeAddress({ ...place, ...change }), onclick, ...properties }, ...children)
}

export function copyButton(context: PageContext, text: string, label = 'Copy'): Description {
  return h('button', { type: 'button', class: 'quiet', onclick: () => context.copy(text, label) }, label)
}
