/** `aggregate` and `join` over the real flights, on three Millrace brokers. */
import { it } from 'vitest'
import { startMillrace } from './flight-windows/brokers.ts'
import { runJobsWithCrashes } from './flight-windows/crashes.ts'
import { FlightTopics } from './flight-windows/flight-topics.ts'

it('windows and joins write each result of a plain computation once, while workers and brokers are killed', async () => {
  await using brokers = await startMillrace()
  await using topics = new FlightTopics(brokers.bootstrap)
  await runJobsWithCrashes(brokers, topics, { restarts: ['hopping'], brokerKills: ['left'] })
})
