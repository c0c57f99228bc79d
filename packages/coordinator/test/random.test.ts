// @module-tag volume
/**
 * Random runs of whole groups; a failing seed is replayed by `COORDINATOR_SEED=n`, more seeds are run by `COORDINATOR_SEEDS=n`.
 */
import { describe, expect, it } from 'vitest'
import { runs } from '../../../test/rig/volume.ts'
import { RandomGroups } from './random/random-groups.ts'

const only = process.env['COORDINATOR_SEED']
const count = Number(process.env['COORDINATOR_SEEDS'] ?? runs(30, 1))
const first = only === undefined ? 1 : Number(only)
const last = only === undefined ? count : first

describe('groups under random faults', () => {
  it(
    'lose no acknowledged commit, are what the log says of them, and are whole when the faults end',
    { timeout: 0 },
    () => {
      let commits = 0
      let shareWrites = 0
      let failovers = 0
      for (let seed = first; seed <= last; seed++) {
        const groups = new RandomGroups(seed)
        try {
          groups.run()
        } catch (error) {
          const message = `seed ${seed}, ${groups.schedule.nowMs} ms; replay with COORDINATOR_SEED=${seed}`
          throw new Error(message, { cause: error })
        }
        commits += groups.acknowledgedCommits
        shareWrites += groups.confirmedShareWrites
        failovers += groups.failovers
      }
      // A generator that reaches nothing proves nothing.
      const seeds = last - first + 1
      expect(commits / seeds).toBeGreaterThan(200)
      expect(shareWrites / seeds).toBeGreaterThan(100)
      expect(failovers / seeds).toBeGreaterThan(3)
    },
  )
})
