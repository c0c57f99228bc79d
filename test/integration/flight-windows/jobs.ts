/** Five jobs over the real flights: their input, their windows, and their results by a plain computation. */
import { json, string, topic } from '@millrace/consumer-client'
import { type Flight, loadFlights } from '../../../packages/examples/src/flights.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const DAY_MS = 24 * HOUR_MS

/** Each job's name is also that of its group and of its output topic. */
export const JOBS = ['tumbling', 'hopping', 'sessions', 'inner', 'left'] as const
export type Job = (typeof JOBS)[number]

/** FlightWindows.java has the same figures. No flight is reported more than 10 hours out of order. */
export const GRACE_MS = 12 * HOUR_MS
export const TUMBLING = { sizeMs: DAY_MS }
export const HOPPING = { sizeMs: 3 * DAY_MS, advanceMs: DAY_MS }
export const SESSIONS = { gapMs: 2 * HOUR_MS }
export const WITHIN_MS = 30 * MINUTE_MS

export interface Report extends Flight {
  /** The position in the file. */
  readonly id: number
  /** The scheduled time, which is the record's timestamp. */
  readonly timeMs: number
}

export interface Sum {
  readonly count: number
  readonly delay: number
}

/** Both topics have every flight: one under its origin, the other under its destination. */
export const departures = topic('departures', { key: string(), value: json<Report>() })
export const arrivals = topic('arrivals', { key: string(), value: json<Report>() })

/** The flights in the order in which they really left, so their scheduled times are out of order. */
export function loadReports(): Report[] {
  const leftAtMs = ({ timeMs, delay }: Report): number => timeMs + delay * MINUTE_MS
  return loadFlights()
    .map((flight, id) => ({ ...flight, id, timeMs: Date.parse(`${flight.date} UTC`) }))
    .toSorted((a, b) => leftAtMs(a) - leftAtMs(b))
}

type Result =
  | { readonly start: number; readonly end: number; readonly value: Sum }
  | { readonly departure: number; readonly arrival: number | null }

export function lineOf(key: string, result: Result): string {
  if ('departure' in result) return `${key}: departure ${result.departure}, arrival ${result.arrival}`
  const [start, end] = [result.start, result.end].map((timeMs) => new Date(timeMs).toISOString())
  return `${key}: ${start} to ${end}, ${result.value.count} flights, ${result.value.delay} minutes late`
}

/** @returns a line for each record that the job must write */
export function plainResults(job: Job, reports: readonly Report[]): string[] {
  const byDestination = Map.groupBy(reports, ({ destination }) => destination)
  const airports = job === 'hopping' ? byDestination : Map.groupBy(reports, ({ origin }) => origin)
  const resultsOf = (airport: string, flights: readonly Report[]): Result[] => {
    if (job === 'tumbling') return timeWindows(flights, TUMBLING.sizeMs, TUMBLING.sizeMs)
    if (job === 'hopping') return timeWindows(flights, HOPPING.sizeMs, HOPPING.advanceMs)
    if (job === 'sessions') return sessions(flights)
    return pairs(flights, byDestination.get(airport) ?? [], job)
  }
  return [...airports].flatMap(([airport, flights]) =>
    resultsOf(airport, flights).map((result) => lineOf(airport, result)),
  )
}

function sumOf(flights: readonly Report[]): Sum {
  return { count: flights.length, delay: flights.reduce((sum, { delay }) => sum + delay, 0) }
}

function timeWindows(flights: readonly Report[], sizeMs: number, advanceMs: number): Result[] {
  const windows: Result[] = []
  for (let start = Date.UTC(2000, 11); start < Date.UTC(2001, 4); start += advanceMs) {
    const end = start + sizeMs
    const inside = flights.filter(({ timeMs }) => start <= timeMs && timeMs < end)
    if (inside.length > 0) windows.push({ start, end, value: sumOf(inside) })
  }
  return windows
}

function sessions(flights: readonly Report[]): Result[] {
  const found: Report[][] = []
  for (const flight of flights.toSorted((a, b) => a.timeMs - b.timeMs)) {
    const last = found.at(-1)
    if (last !== undefined && flight.timeMs - last.at(-1)!.timeMs <= SESSIONS.gapMs) last.push(flight)
    else found.push([flight])
  }
  return found.map((session) => ({
    start: session[0]!.timeMs,
    end: session.at(-1)!.timeMs,
    value: sumOf(session),
  }))
}

function pairs(leaving: readonly Report[], coming: readonly Report[], kind: 'inner' | 'left'): Result[] {
  return leaving.flatMap(({ id, timeMs }): Result[] => {
    const partners = coming.filter((other) => Math.abs(other.timeMs - timeMs) <= WITHIN_MS)
    if (partners.length === 0 && kind === 'left') return [{ departure: id, arrival: null }]
    return partners.map((partner) => ({ departure: id, arrival: partner.id }))
  })
}
