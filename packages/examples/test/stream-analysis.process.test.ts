import { expect, it } from 'vitest'
import { loadFlights } from '../src/flights.ts'
import { streamAnalysis } from '../src/stream-analysis.ts'

it('stream analysis counts every flight once, although its worker is killed', async () => {
  const lines: string[] = []
  await streamAnalysis((line) => lines.push(line))
  const days = new Set(loadFlights().map(({ origin, date }) => origin + date.slice(0, 'yyyy/mm/dd'.length)))
  const text = lines.join('\n')
  expect(text).toMatch(/^kill -9/)
  expect(text).toContain(`20,000 flights from 220 airports, in ${days.size} windows`)
})
