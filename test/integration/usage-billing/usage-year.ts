/** A year of usage events and price changes, and their invoices according to SQLite. */
import { DatabaseSync } from 'node:sqlite'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const FIRST_NOON_MS = Date.UTC(2024, 0, 1, 12)
const CUSTOMERS = 7
const METERS = 11
/** From noon in UTC. Midnight in Berlin is 10 hours later in summer, and 11 in winter. Prices change after 3 hours. */
const EVENT_OFFSETS_MS = [3, 10, 11, 12, 20].flatMap((hours) => [hours * HOUR_MS - 1, hours * HOUR_MS])

const isoOf = (timeMs: number): string => new Date(timeMs).toISOString()

function eventsOf(day: number) {
  return EVENT_OFFSETS_MS.map((offsetMs, index) => {
    const number = day * EVENT_OFFSETS_MS.length + index
    const at = isoOf(FIRST_NOON_MS + day * DAY_MS + offsetMs)
    // Meters use the same ids, so an id alone does not identify an event.
    const value = {
      id: `event-${day}`,
      customer: `customer-${number % CUSTOMERS}`,
      units: 1 + ((number * 37) % 101),
      at,
    }
    return { key: `meter-${number % METERS}`, value }
  })
}

/** The records of each day, into January 2025. Some are sent again at once, and some with the next day, so also after a crash. */
export const DAYS = Array.from({ length: 370 }, (_, day) => [
  ...(day === 0 ? [] : eventsOf(day - 1).slice(-3)),
  ...eventsOf(day).flatMap((event, index) => ((day + index) % 4 === 0 ? [event, event] : [event])),
])

/** Each day, one customer's price changes. Every customer has a price before the first event. */
export const PRICES = Array.from({ length: CUSTOMERS + DAYS.length }, (_, index) => ({
  key: `customer-${index % CUSTOMERS}`,
  value: {
    centsPerUnit: 1 + (index % 13),
    from: isoOf(FIRST_NOON_MS + (index - CUSTOMERS) * DAY_MS + 3 * HOUR_MS),
  },
}))

/** SQLite has no time zones, so the query names the start and the end of Berlin's summer time. */
const INVOICES = `
  WITH charges AS (
    SELECT customer, units,
      strftime('%Y-%m', at, iif(at >= '2024-03-31T01' AND at < '2024-10-27T01', '+2 hours', '+1 hours')) AS month,
      (SELECT cents FROM prices WHERE customer = events.customer AND valid_from <= at ORDER BY valid_from DESC LIMIT 1) AS cents
    FROM (SELECT DISTINCT * FROM usage) AS events
  )
  SELECT customer, month, sum(units), sum(units * cents) FROM charges WHERE month < '2025' GROUP BY customer, month`

/** @returns `CUSTOMER MONTH UNITS CENTS` for each month that has ended */
export function queryInvoices(): string[] {
  using database = new DatabaseSync(':memory:')
  database.exec(`
    CREATE TABLE usage (meter TEXT, id TEXT, customer TEXT, units INTEGER, at TEXT);
    CREATE TABLE prices (customer TEXT, valid_from TEXT, cents INTEGER, PRIMARY KEY (customer, valid_from))`)
  const insertUsage = database.prepare('INSERT INTO usage VALUES (:key, :id, :customer, :units, :at)')
  for (const { key, value } of DAYS.flat()) insertUsage.run({ key, ...value })
  const insertPrice = database.prepare('INSERT INTO prices VALUES (:key, :from, :centsPerUnit)')
  for (const { key, value } of PRICES) insertPrice.run({ key, ...value })
  return database
    .prepare(INVOICES)
    .all()
    .map((row) => Object.values(row).join(' '))
}
