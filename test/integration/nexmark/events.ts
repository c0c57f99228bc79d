/** Generates NEXMark's events: of every 50, one is a person, three are auctions and the rest are bids. */
import { json, topic } from '@millrace/consumer-client'

interface Person {
  readonly kind: 'person'
  readonly id: number
  readonly name: string
  readonly city: string
  readonly state: string
  readonly dateTime: number
}

export interface Auction {
  readonly kind: 'auction'
  readonly id: number
  readonly seller: number
  readonly category: number
  readonly dateTime: number
  readonly expires: number
}

export interface Bid {
  readonly kind: 'bid'
  readonly auction: number
  readonly bidder: number
  readonly price: number
  readonly dateTime: number
}

export type NexmarkEvent = Person | Auction | Bid

/** Its records have no key. */
export const events = topic('events', { value: json<NexmarkEvent>() })

/** Twice the time in which 100 more auctions begin. */
export const AUCTION_MS_MAX = 33_000

const START_MS = Date.UTC(2024, 0, 1)
/** Two events share each time, so that a bid may be as old as its auction. */
const TICK_MS = 20
/** An event arrives up to this long after its time, which is within the default grace period. */
const DELAY_MS_MAX = 900
const FIRST_ID = 1000
/** The first of every 100 ids is hot. The others are drawn from the latest ids, and from 10 that don't exist yet. */
const HOT_EVERY = 100
const ID_LEAD = 10
const STATES = ['AZ', 'CA', 'ID', 'OR', 'WA', 'WY']
const CITIES = ['Phoenix', 'Boise', 'Portland', 'Bend', 'Seattle', 'Cheyenne']

/** @returns the same events on each call, in the order of their arrival */
export function generateEvents(count: number): NexmarkEvent[] {
  let seed = 1
  const below = (limit: number): number =>
    Math.floor(((seed = (seed * 48_271) % 0x7fffffff) / 0x7fffffff) * limit)
  const drawId = (lastIndex: number, activeCount: number, hotPercent: number, hotOffset = 0): number => {
    if (below(100) < hotPercent) return FIRST_ID + lastIndex - (lastIndex % HOT_EVERY) + hotOffset
    const firstIndex = Math.max(0, lastIndex - activeCount)
    return FIRST_ID + firstIndex + below(lastIndex - firstIndex + 1 + ID_LEAD)
  }
  const ends = new Set<number>()

  const create = (number: number): NexmarkEvent => {
    const dateTime = START_MS + Math.floor(number / 2) * TICK_MS
    const [person, place] = [Math.floor(number / 50), number % 50]
    const auction = 3 * person + Math.min(place - 1, 2)
    if (place === 0) {
      const [city, state] = [CITIES[below(CITIES.length)]!, STATES[below(STATES.length)]!]
      return { kind: 'person', id: FIRST_ID + person, name: `person-${person}`, city, state, dateTime }
    }
    if (place <= 3) {
      let expires: number
      // The benchmark does not define the order of auctions that end together, on which q4 and q6 depend.
      do expires = dateTime + 1 + below(AUCTION_MS_MAX)
      while (ends.has(expires))
      ends.add(expires)
      const [seller, category] = [drawId(person, 1000, 75), 10 + below(5)]
      return { kind: 'auction', id: FIRST_ID + auction, seller, category, dateTime, expires }
    }
    // Prices are spread over six powers of ten, in so few steps that some bids tie.
    const price = Math.round(100 * 10 ** (below(600) / 100))
    return {
      kind: 'bid',
      auction: drawId(auction, 100, 50),
      bidder: drawId(person, 1000, 75, 1),
      price,
      dateTime,
    }
  }

  return Array.from({ length: count }, (_, number) => create(number))
    .map((event) => ({ event, arrivalMs: event.dateTime + below(DELAY_MS_MAX) }))
    .sort((one, other) => one.arrivalMs - other.arrivalMs)
    .map(({ event }) => event)
}
