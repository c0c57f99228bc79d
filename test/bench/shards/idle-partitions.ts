/** The part `idle`: what a consumer's idle partitions cost one broker. The broker doesn't flush, so that the writes weigh little. */
import { newTopic, settled, type Target } from '../cluster-target.ts'
import { Samples } from '../samples.ts'
import { warmUp } from '../warm-up.ts'
import type { LoadClient } from './clients.ts'
import { addRound, type Figures, measurePaced, type Plan, startTargets, warmUpSecondsOf } from './plan.ts'

export const IDLE_PARTITIONS = 5000
export const BUSY_RATE = 200
const WARM_UP_RATE = 1000
/** A consumer needs longer to start with many partitions. */
const LEAD_SECONDS = { alone: 0.3, 'with idle': 1 }
const TOPIC = 'idle'

export async function idlePartitions(plan: Plan): Promise<Samples> {
  await using running = new AsyncDisposableStack()
  const settings = { 'log.flush.policy': 'os' }
  const targets = await startTargets(running, plan.systems, { brokers: 1, settings })
  for (const [system, target] of targets) {
    running.use(await newTopic(target, TOPIC, 1 + IDLE_PARTITIONS))
    await settled(target)
    const warmUpRound = async () => {
      let cores = 0
      for (const client of plan.clients.values())
        cores += (await measure(target, client, 'with idle', WARM_UP_RATE, plan.seconds / 2))['cores']!
      return { cores: cores / plan.clients.size }
    }
    await warmUp(system, ['cores'], warmUpRound, warmUpSecondsOf(system, plan))
  }
  const samples = new Samples()
  for (let round = 0; round < plan.rounds; round++)
    for (const [name, client] of plan.clients)
      for (const [system, target] of targets)
        for (const kind of ['alone', 'with idle'] as const)
          addRound(
            samples,
            `${kind}, ${name}, ${system}`,
            await measure(target, client, kind, BUSY_RATE, plan.seconds),
          )
  return samples
}

function measure(
  target: Target,
  client: LoadClient,
  kind: keyof typeof LEAD_SECONDS,
  rate: number,
  seconds: number,
): Promise<Figures> {
  return measurePaced(target, { partitions: 1, rate, leadSeconds: LEAD_SECONDS[kind], seconds }, (load) =>
    client.paced({ target, name: TOPIC }, load, kind === 'alone' ? 1 : 1 + IDLE_PARTITIONS),
  )
}
