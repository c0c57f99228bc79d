/** Workers of the group `billing`, for the rig of ../run/run-rig.ts. */
import { orders } from '../run/run-rig.ts'

export const MINUTE = 60_000

export const never = ({ signal }) =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))

/** Starts a worker that records its events and the numbers of the jobs that it has finished. */
export function startWorker(
  { consumer },
  handler,
  { topics = orders, ...options } = {},
  consumerOptions = {},
) {
  const [events, done] = [[], []]
  const client = consumer({ onEvent: (event) => events.push(event), ...consumerOptions })
  const handle = async (message, attempt) => {
    await handler?.(message, attempt)
    done.push(Number(message.value))
  }
  const named = (name) => events.filter((event) => event.name === name)
  return { client, run: client.work(topics, handle, options), done, named }
}

/** Starts a worker on a machine of its own, which can be killed, restarted and cut off. */
export function startMachine(rig, name, handler, options) {
  const machine = { worker: null }
  rig.sim.start(name, () => (machine.worker = startWorker(rig, handler, options)).run.done)
  return machine
}
