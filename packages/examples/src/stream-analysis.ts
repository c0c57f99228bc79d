/**
 * Stream analysis: how late do flights leave, by airport and day? The answer is computed as the records come in. Each
 * record goes into the window of its own date, whenever it arrives.
 */
import { Consumer, json, Producer, string, topic } from 'millrace'
import { bar } from './bar.ts'
import { exampleCluster } from './cluster.ts'
import { loadFlights } from './flights.ts'
import type { Flight } from './flights.ts'

const AIRPORTS_SHOWN = 8
/** Airports with fewer flights are left out, because their averages mean little. */
const FLIGHTS_MIN = 200

interface Window {
  flights: number
  delay: number
}

export async function streamAnalysis(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const flightsTopic = topic(await cluster.createTopic('flights', 6), {
    key: string(),
    value: json<Flight>(),
  })
  const flights = loadFlights()
  await using producer = new Producer({ bootstrap })
  const sending = producer.sendMany(
    flightsTopic,
    flights.map((flight) => ({ key: flight.origin, value: flight })),
  )

  /** By airport, then by day. */
  const windows = new Map<string, Map<string, Window>>()
  await using consumer = new Consumer({ bootstrap, group: cluster.groupName('delays') })
  let count = 0
  const run = consumer.run(flightsTopic, ({ value }) => {
    add(windows, value)
    if (++count === flights.length) void run.close()
  })
  await run.done
  await sending

  const airports = [...windows].map(([airport, days]) => ({ airport, ...total(days), worst: worstDay(days) }))
  const late = airports
    .filter(({ flights: counted }) => counted >= FLIGHTS_MIN)
    .sort((one, other) => other.average - one.average)
    .slice(0, AIRPORTS_SHOWN)
  print(`${count.toLocaleString('en-US')} flights from ${windows.size} airports. The latest ones:`)
  for (const { airport, average, worst } of late) {
    const minutes = `${average.toFixed(1)} min`.padStart(8)
    print(
      `${airport} ${bar(average, late[0]!.average, 30)} ${minutes}, worst day ${worst.day} with ${worst.average.toFixed(0)}`,
    )
  }
}

function add(windows: Map<string, Map<string, Window>>, { origin, date, delay }: Flight): void {
  const day = date.slice(0, 'yyyy/mm/dd'.length)
  let days = windows.get(origin)
  if (days === undefined) windows.set(origin, (days = new Map()))
  const window = days.get(day) ?? { flights: 0, delay: 0 }
  window.flights += 1
  window.delay += delay
  days.set(day, window)
}

function total(days: ReadonlyMap<string, Window>): { flights: number; average: number } {
  let [flights, delay] = [0, 0]
  for (const window of days.values()) {
    flights += window.flights
    delay += window.delay
  }
  return { flights, average: delay / flights }
}

function worstDay(days: ReadonlyMap<string, Window>): { day: string; average: number } {
  const averages = [...days].map(([day, { flights, delay }]) => ({ day, average: delay / flights }))
  return averages.reduce((worst, day) => (day.average > worst.average ? day : worst))
}

if (import.meta.main) await streamAnalysis()
