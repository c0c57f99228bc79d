/** The page's navigation state, and its URL. Pure. */
import type { StartPoint } from '@millrace/operations/search-types'
import type { RecordLocation } from '../shared/action-view.ts'
import { JOB_STATES, type JobsQuery } from '../shared/queue-view.ts'

export interface Route {
  /** The open topic, or null if none is open. */
  readonly topic: string | null
  /** The group whose dead letters are open, or null. Mutually exclusive with `topic`. */
  readonly letters: string | null
  /** The topic whose scheduled messages are open, or null. Mutually exclusive with `topic` and `letters`. */
  readonly scheduled: string | null
  /** The queue whose jobs are open, or null. Mutually exclusive with the other three. */
  readonly jobs: JobsQuery | null
  readonly from: StartPoint
  /** The partition to browse, or null for all partitions. */
  readonly partition: number | null
  readonly filter: string
  /** The open record or dead letter. */
  readonly record: { readonly partition: number; readonly offset: number } | null
  /** The expanded group, and the topic that it is listed under. */
  readonly group: { readonly topic: string; readonly group: string } | null
  /** Search text for topic and group names. */
  readonly find: string
  readonly showsInternal: boolean
}

export const OVERVIEW_ROUTE: Route = {
  topic: null,
  letters: null,
  scheduled: null,
  jobs: null,
  from: { kind: 'newest' },
  partition: null,
  filter: '',
  record: null,
  group: null,
  find: '',
  showsInternal: false,
}

/** Returns the route change that opens a topic with default search settings. Null closes the topic. */
export function topicRoute(topic: string | null): Partial<Route> {
  return {
    topic,
    letters: null,
    scheduled: null,
    jobs: null,
    record: null,
    filter: '',
    partition: null,
    from: { kind: 'newest' },
  }
}

/** Returns the route change that opens a record and lists its partition from that offset. */
export function recordRoute({ topic, partition, offset }: RecordLocation): Partial<Route> {
  return { ...topicRoute(topic), record: { partition, offset }, partition, from: { kind: 'offset', offset } }
}

export function deadLettersRoute(group: string): Partial<Route> {
  return { ...topicRoute(null), letters: group }
}

export function scheduledRoute(topic: string): Partial<Route> {
  return { ...topicRoute(null), scheduled: topic }
}

export function jobsRoute(jobs: JobsQuery): Partial<Route> {
  return { ...topicRoute(null), jobs }
}

export function parseRoute(search: string): Route {
  const query = new URLSearchParams(search)
  const partition = query.get('partition')
  const [, recordPartition, offset] = /^(\d+)-(\d+)$/.exec(query.get('record') ?? '') ?? []
  const [group, groupTopic] = [query.get('group'), query.get('of')]
  return {
    topic: query.get('topic'),
    letters: query.has('topic') ? null : query.get('letters'),
    scheduled: query.has('topic') || query.has('letters') ? null : query.get('scheduled'),
    jobs: ['topic', 'letters', 'scheduled'].some((name) => query.has(name)) ? null : parseJobs(query),
    from: parseStart(query.get('from') ?? ''),
    partition: partition !== null && /^\d+$/.test(partition) ? Number(partition) : null,
    filter: query.get('filter') ?? '',
    record: offset === undefined ? null : { partition: Number(recordPartition), offset: Number(offset) },
    group: group === null || groupTopic === null ? null : { group, topic: groupTopic },
    find: query.get('find') ?? '',
    showsInternal: query.has('internal'),
  }
}

export function routeUrl({
  topic,
  letters,
  scheduled,
  jobs,
  from,
  partition,
  filter,
  record,
  group,
  find,
  showsInternal,
}: Route): string {
  const query = new URLSearchParams()
  if (topic !== null) {
    query.set('topic', topic)
    if (from.kind !== 'newest') query.set('from', formatStartPoint(from))
    if (partition !== null) query.set('partition', String(partition))
    if (filter !== '') query.set('filter', filter)
  } else if (letters !== null) query.set('letters', letters)
  if (record !== null && query.size > 0) query.set('record', `${record.partition}-${record.offset}`)
  if (scheduled !== null && query.size === 0) query.set('scheduled', scheduled)
  if (jobs !== null && query.size === 0) {
    query.set('jobs', jobs.topic)
    query.set('for', jobs.group)
    query.set('state', jobs.state)
  }
  if (group !== null) {
    query.set('group', group.group)
    query.set('of', group.topic)
  }
  if (find !== '') query.set('find', find)
  if (showsInternal) query.set('internal', '')
  return query.size === 0 ? '/' : `/?${query}`
}

function parseJobs(query: URLSearchParams): JobsQuery | null {
  const [topic, group] = [query.get('jobs'), query.get('for')]
  const state = JOB_STATES.find((each) => each === query.get('state')) ?? 'waiting'
  return topic === null || group === null ? null : { group, topic, state }
}

/** Times and offsets use the syntax of `millrace consume --from`. */
function formatStartPoint(from: StartPoint): string {
  if (from.kind === 'time') return new Date(from.time).toISOString()
  return from.kind === 'offset' ? String(from.offset) : from.kind
}

function parseStart(text: string): StartPoint {
  if (text === 'live') return { kind: 'live' }
  if (/^\d+$/.test(text)) return { kind: 'offset', offset: Number(text) }
  const time = Date.parse(text)
  return Number.isNaN(time) ? { kind: 'newest' } : { kind: 'time', time }
}
