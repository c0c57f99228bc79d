/** NEXMark's queries as the branches of one pipeline. Each writes the rows of its SQL in `oracle.ts` to the topic of its name. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { json, store, stream } from '@millrace/consumer-client'
import type { Stream } from '@millrace/consumer-client'
import { AUCTION_MS_MAX, events } from './events.ts'
import type { Auction, Bid } from './events.ts'

interface Sale {
  readonly auction: Auction
  readonly bid: Bid
}

const YEAR_MS = 365 * 86_400_000
const TEN_SECONDS = { sizeMs: 10_000 }

const all = stream(events, { time: ({ value }) => value.dateTime })
const persons = all.filterValues((value) => value.kind === 'person')
const auctions = all.filterValues((value) => value.kind === 'auction')
const bids = all.filterValues((value) => value.kind === 'bid')

const personsById = persons.keyBy('person', ({ value }) => String(value.id))
const auctionsById = auctions.keyBy('auction', ({ value }) => String(value.id))
const auctionsBySeller = auctions.keyBy('seller', ({ value }) => String(value.seller))
const bidsByAuction = bids.keyBy('bid-auction', ({ value }) => String(value.auction))

/** The items with the highest score in each window, among all keys. */
function highest<Item>(
  name: string,
  items: Stream<string, Item>,
  sizeMs: number,
  scoreOf: (item: Item) => number,
) {
  return items
    .keyBy(`${name}-window`, ({ time }) => String(Math.floor(time / sizeMs)))
    .aggregate(name, {
      window: { sizeMs },
      initial: (): Item[] => [],
      add(best, { value }) {
        const lead = best.length === 0 ? 1 : scoreOf(value) - scoreOf(best[0]!)
        return lead > 0 ? [value] : lead === 0 ? [...best, value] : best
      },
    })
    .flatMap(({ value }) => value.value)
}

/** Pass through. */
const q0 = bids.map(({ value }) => [value.auction, value.bidder, value.price, value.dateTime])

/** Currency conversion, with a rate that comes from an asynchronous call. */
const q1 = bids.map(
  'converted',
  async ({ value }) => {
    const rate = await nextTurn(0.908)
    return [value.auction, value.bidder, value.price * rate, value.dateTime]
  },
  { concurrency: 16 },
)

/** Selection. */
const q2 = bids
  .filter(({ value }) => value.auction % 123 === 0)
  .map(({ value }) => [value.auction, value.price])

/** Local item suggestion. */
const q3 = auctionsBySeller
  .filter(({ value }) => value.category === 10)
  .join(
    'local',
    personsById.filter(({ value }) => ['OR', 'ID', 'CA'].includes(value.state)),
    { withinMs: YEAR_MS, combine: (auction, { name, city, state }) => [name, city, state, auction.id] },
  )

/** Each auction's highest bid, and the earliest of those, once it has expired. */
const leading = store('leading', json<Sale>())
const sales = auctionsById
  .join('offers', bidsByAuction, { withinMs: AUCTION_MS_MAX, combine: (auction, bid) => ({ auction, bid }) })
  .filter(
    ({ value: { auction, bid } }) => auction.dateTime <= bid.dateTime && bid.dateTime <= auction.expires,
  )
  .process<Sale>('sales', {
    stores: [leading],
    onRecord({ value }, { state, timers }) {
      if (value.bid.price > (state.get(leading)?.bid.price ?? 0)) state.set(leading, value)
      timers.set('expired', { eventTime: value.auction.expires + 1 })
    },
    onTimer(_timer, { state, emit }) {
      emit(state.get(leading)!)
      state.delete(leading)
    },
  })

/** Average price for a category. */
const q4 = sales
  .keyBy('category', ({ value }) => String(value.auction.category))
  .aggregate('category-prices', {
    order: 'event-time',
    initial: () => ({ count: 0, sum: 0 }),
    add: ({ count, sum }, { value }) => ({ count: count + 1, sum: sum + value.bid.price }),
  })
  .map(({ key, value }) => [Number(key), value.sum / value.count])

/** Hot items. */
const bidCounts = bidsByAuction
  .aggregate('bid-counts', {
    window: { ...TEN_SECONDS, advanceMs: 2000 },
    initial: () => 0,
    add: (count) => count + 1,
  })
  .map(({ key, value }) => ({ start: value.start, auction: Number(key), count: value.value }))
const q5 = highest('hottest', bidCounts, 2000, ({ count }) => count).map(({ value }) => [
  value.start,
  value.auction,
  value.count,
])

/** Average selling price by seller, over the last ten auctions. */
const q6 = sales
  .keyBy('sale-seller', ({ value }) => String(value.auction.seller))
  .aggregate('last-prices', {
    order: 'event-time',
    initial: (): number[] => [],
    add: (prices, { value }) => [...prices.slice(-9), value.bid.price],
  })
  .map(({ key, value }) => [Number(key), value.reduce((sum, price) => sum + price) / value.length])

/** Highest bid. */
const q7 = highest('highest', bidsByAuction, TEN_SECONDS.sizeMs, ({ price }) => price).map(({ value }) => [
  value.auction,
  value.price,
  value.bidder,
  value.dateTime,
])

/** Monitor new users. */
const q8 = personsById
  .merge(auctionsBySeller)
  .aggregate('new-sellers', {
    window: TEN_SECONDS,
    initial: () => ({ name: '', isSeller: false }),
    add: (seen, { value }) =>
      value.kind === 'person' ? { ...seen, name: value.name } : { ...seen, isSeller: true },
  })
  .flatMap(({ key, value: { start, value } }) =>
    value.name !== '' && value.isSeller ? [[Number(key), value.name, start]] : [],
  )

/** Winning bids. */
const q9 = sales.map(({ value: { auction, bid } }) => [
  auction.id,
  auction.seller,
  auction.expires,
  bid.price,
  bid.dateTime,
])

/** User sessions. */
const q11 = bids
  .keyBy('bidder', ({ value }) => String(value.bidder))
  .aggregate('sessions', {
    window: { gapMs: 10_000 },
    initial: () => 0,
    add: (count) => count + 1,
    merge: (earlier, later) => earlier + later,
  })
  .map(({ key, value }) => [Number(key), value.value, value.start, value.end])

export const QUERIES = Object.entries({ q0, q1, q2, q3, q4, q5, q6, q7, q8, q9, q11 }).map(([name, rows]) =>
  rows.to(name),
)
