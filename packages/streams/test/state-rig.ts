/** Runs with state, of the group `billing`, against a real broker in virtual time. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nodeClientEnv } from '@millrace/base/node'
import { json, store, string, topic } from '@millrace/consumer-client'
import { nodeStateFiles } from '../src/sqlite/state-files.ts'
import { inSimulation } from '../../handlers/test/run/run-rig.ts'

const config = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 }

export const events = topic('orders', { key: string(), value: json() })
export const results = topic('results', { key: string(), value: json() })
export const sums = store('sums', json())

/** Adds each value to its key's sum, and sends that. */
export function addUp({ key, value }, output, { state }) {
  const sum = (state.get(sums) ?? 0) + value
  state.set(sums, sum)
  output.send(results, { key, value: sum })
}

export function withState(test, options = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-state-test-'))
  return inSimulation(
    async (rig) => {
      const { sim, producer, consumer } = rig
      await sim.createTopic('results', { partitions: 1 })
      const written = async (count = 0) => {
        await sim.waitForRecords('results', count, { timeoutMs: 120_000 })
        await sim.sleep(1000)
        return (await sim.records(results)).map(({ key, value }) => [key, value])
      }
      await test({
        ...rig,
        folder,
        written,
        /** Takes `[key, value, timestamp]`. */
        put: (rows, to = events) =>
          producer.sendMany(
            to,
            rows.map(([key, value, timestamp]) => ({ key, value, timestamp })),
          ),
        /** A simulation has no files of its own. */
        withDisk: (more) => consumer({ env: { ...nodeClientEnv(), stateFiles: nodeStateFiles }, ...more }),
        async finished(run) {
          await sim.sleep(300)
          await Promise.race([run.done, sim.waitFor(() => run.status().lag === 0, { timeoutMs: 120_000 })])
          return run
        },
      })
    },
    { config, ...options },
  ).finally(() => rmSync(folder, { recursive: true, force: true }))
}
