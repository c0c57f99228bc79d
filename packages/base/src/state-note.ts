/** What a run with state says about one partition in its commits, where brokers, tools and the dashboard read it. */

export interface StoreFigures {
  /** The run's own stores begin with an underscore: `_windows`, `_join`, `_timers` and `_clock-timers`. */
  readonly name: string
  readonly keys: number
  /** The size of its keys and values. */
  readonly bytes: number
}

/** Partitions that share their state have these figures in only one of their commits, so they can be added up. */
export interface StateFigures {
  readonly stores: readonly StoreFigures[]
  /** Milliseconds since 1970; null if the run has no event time yet, or uses none. */
  readonly eventTime: number | null
  /** How many records have come too late, since the application's start or reset. */
  readonly late: number
  /** While the owner restores the state: how much it has read, from 0 to 99. Otherwise null. */
  readonly restorePercent: number | null
}

/** The field `figures` of a commit's note. */
export function figuresField({ stores, eventTime, late, restorePercent }: StateFigures): string {
  const sizes = stores.map(({ name, keys, bytes }) => `,${name}=${keys}/${bytes}`).join('')
  return `figures:${eventTime ?? ''},${late},${restorePercent ?? ''}${sizes}`
}

const FIGURES =
  /;figures:(-?\d{1,16})?,(\d{1,15}),(\d{1,2})?((?:,[\w-]{1,64}=\d{1,15}\/\d{1,15}){0,32})(?:;|$)/

/** The figures in a commit's metadata; null if a run has not written any. */
export function figuresIn(metadata: string | null): StateFigures | null {
  const found = /^(?:topic:|;)/.test(metadata ?? '') ? FIGURES.exec(metadata!) : null
  if (found === null) return null
  const [, eventTime, late, percent, sizes] = found
  return {
    stores: [...sizes!.matchAll(/,([\w-]+)=(\d+)\/(\d+)/g)].map(([, name, keys, bytes]) => ({
      name: name!,
      keys: Number(keys),
      bytes: Number(bytes),
    })),
    eventTime: eventTime === undefined ? null : Number(eventTime),
    late: Number(late),
    restorePercent: percent === undefined ? null : Number(percent),
  }
}

/** The topic of a group's store. A store's name has no dot, so groups with dots in their names can't be confused. */
export function storeTopic(group: string, store: string): string {
  return `store.${group}.${store}`
}

/** The name of the group's store that this topic holds; null for any other topic. */
export function storeOfTopic(group: string, topic: string): string | null {
  const prefix = storeTopic(group, '')
  const name = topic.startsWith(prefix) ? topic.slice(prefix.length) : ''
  return /^[\w-]+$/.test(name) ? name : null
}
