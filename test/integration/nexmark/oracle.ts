/** The results of NEXMark's queries according to SQLite. */
import { DatabaseSync } from 'node:sqlite'
import type { NexmarkEvent } from './events.ts'

const SCHEMA = `
  CREATE TABLE person (kind, id INTEGER, name, city, state, dateTime INTEGER);
  CREATE TABLE auction (kind, id INTEGER, seller INTEGER, category INTEGER, dateTime INTEGER, expires INTEGER);
  CREATE TABLE bid (kind, auction INTEGER, bidder INTEGER, price INTEGER, dateTime INTEGER);
  CREATE VIEW sale AS SELECT * FROM (
    SELECT a.id, a.seller, a.category, a.expires, b.price, b.dateTime,
      row_number() OVER (PARTITION BY a.id ORDER BY b.price DESC, b.dateTime) AS place
    FROM auction a JOIN bid b ON a.id = b.auction AND b.dateTime BETWEEN a.dateTime AND a.expires
  ) WHERE place = 1`

/** q4 and q6 have a row for each update of an average. A session of q11 ends with its last bid. */
export const SQL = {
  q0: 'SELECT auction, bidder, price, dateTime FROM bid',
  q1: 'SELECT auction, bidder, price * 0.908, dateTime FROM bid',
  q2: 'SELECT auction, price FROM bid WHERE auction % 123 = 0',
  q3: `SELECT p.name, p.city, p.state, a.id FROM auction a JOIN person p ON a.seller = p.id
    WHERE a.category = 10 AND p.state IN ('OR', 'ID', 'CA')`,
  q4: 'SELECT category, avg(price) OVER (PARTITION BY category ORDER BY expires) FROM sale',
  q5: `SELECT start, auction, bids FROM (
      SELECT (dateTime / 2000 - hop.column1) * 2000 AS start, auction, count(*) AS bids,
        rank() OVER (PARTITION BY dateTime / 2000 - hop.column1 ORDER BY count(*) DESC) AS place
      FROM bid, (VALUES (0), (1), (2), (3), (4)) AS hop GROUP BY start, auction
    ) WHERE place = 1`,
  q6: 'SELECT seller, avg(price) OVER (PARTITION BY seller ORDER BY expires ROWS 9 PRECEDING) FROM sale',
  q7: `SELECT auction, price, bidder, dateTime FROM (
      SELECT *, rank() OVER (PARTITION BY dateTime / 10000 ORDER BY price DESC) AS place FROM bid
    ) WHERE place = 1`,
  q8: `SELECT DISTINCT p.id, p.name, p.dateTime / 10000 * 10000
    FROM person p JOIN auction a ON p.id = a.seller AND p.dateTime / 10000 = a.dateTime / 10000`,
  q9: 'SELECT id, seller, expires, price, dateTime FROM sale',
  q11: `SELECT bidder, count(*), min(dateTime), max(dateTime) FROM (
      SELECT *, total(isFirst) OVER (PARTITION BY bidder ORDER BY dateTime) AS session FROM (
        SELECT *, dateTime - lag(dateTime) OVER (PARTITION BY bidder ORDER BY dateTime) > 10000 AS isFirst FROM bid
      )
    ) GROUP BY bidder, session`,
}

/** @returns each query's rows, as JSON arrays */
export function queryEvents(events: readonly NexmarkEvent[]): Map<string, string[]> {
  using database = new DatabaseSync(':memory:')
  database.exec(SCHEMA)
  const inserts = {
    person: database.prepare('INSERT INTO person VALUES (:kind, :id, :name, :city, :state, :dateTime)'),
    auction: database.prepare(
      'INSERT INTO auction VALUES (:kind, :id, :seller, :category, :dateTime, :expires)',
    ),
    bid: database.prepare('INSERT INTO bid VALUES (:kind, :auction, :bidder, :price, :dateTime)'),
  }
  for (const event of events) inserts[event.kind].run({ ...event })
  const rowsOf = (sql: string): string[] =>
    database
      .prepare(sql)
      .all()
      .map((row) => JSON.stringify(Object.values(row)))
  return new Map(Object.entries(SQL).map(([name, sql]) => [name, rowsOf(sql)]))
}
