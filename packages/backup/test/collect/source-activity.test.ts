import { expect, test } from 'vitest'
import { findSourceActivity } from '../../src/collect/source-activity.ts'
import { backUp, newStore } from '../restore-rig.ts'
import { idOf, STORE } from '../rig.ts'

const MINUTE_MS = 60_000

/** Watches the first of the backups made at `times`. `write` runs once `writeAtMs` have passed. */
async function watch({ times = [0], intervalMs = MINUTE_MS, nowWallMs = 0, writeAtMs, write, fields }) {
  const store = newStore()
  const backups = []
  for (const [at, atMs] of times.entries()) backups.push(await backUp(store, at + 1, { atMs, ...fields }))
  let tookMs = 0
  const pause = async (ms) => void ((tookMs += ms) === writeAtMs && (await write(store)))
  const evidence = await findSourceActivity(store, backups[0], { intervalMs, nowWallMs, pause })
  return { evidence, tookMs }
}

const nextBackup = (store) => backUp(store, 99)
const every = (ms) => [0, 1, 2, 3, 4, 5].map((count) => count * ms)

test.for([
  [{}, 3000],
  [{ nowWallMs: -1e9 }, 3000],
  [{ intervalMs: 100 }, 3000],
  [{ intervalMs: 2000 }, 6000],
  [{ intervalMs: 12_000 }, 26_000],
  [{ intervalMs: 12_001 }, 3000],
  [{ fields: { retention: { intervalMs: 2000 } }, times: every(3000) }, 6000],
  [{ times: every(3000) }, 8000],
  [{ times: every(3000).slice(1) }, 3000],
  [{ times: [0, 1, 2, 9000, 9001, 12_001, 17_001, 19_001] }, 8000],
  [{ times: every(3000), intervalMs: 1000, nowWallMs: 15_000 }, 8000],
])('a source that has just stopped passes: %o in %i ms', async ([options, tookMs]) => {
  expect(await watch(options)).toEqual({ evidence: null, tookMs })
})

test('a backup that appears is evidence, unless it was under way when the source stopped', async () => {
  expect(await watch({ writeAtMs: 1000, write: nextBackup })).toMatchObject({ evidence: null })
  for (const writeAtMs of [2000, 3000])
    expect(await watch({ writeAtMs, write: nextBackup })).toEqual({
      evidence: expect.stringMatching(`^it wrote ${STORE}/backups/0000000099-.* just now$`),
      tookMs: writeAtMs,
    })
})

test('a store that the source had taken over is watched too, and other stores are not', async () => {
  const options = { writeAtMs: 2000, write: (store) => backUp(store, 1, { storeId: idOf('g') }) }
  expect((await watch({ ...options, fields: { ancestors: [idOf('g')] } })).evidence).toBeNull()
  expect((await watch({ ...options, fields: { takenOver: [idOf('g')] } })).evidence).toContain(idOf('g'))
})

test('an upload of a busy partition is evidence', async () => {
  const topics = Object.fromEntries('abcdefghijklmnopq'.split('').map((name, number) => [name, { number }]))
  const upload = (topic, writeAtMs = 2000) => {
    const write = (store) => store.put(`${STORE}/topics/${idOf(topic)}/0/0000000020-ab.data`, [])
    return watch({ writeAtMs, write, fields: { topics } })
  }
  expect((await upload('q')).evidence).toContain('0000000020-ab.data')
  expect((await upload('b')).evidence).toContain('0000000020-ab.data')
  expect((await upload('a')).evidence).toBeNull()
  expect((await upload('q', 1000)).evidence).toBeNull()
})

test('a newer backup is evidence while the next one is not overdue', async () => {
  const at = async (nowWallMs, times = [7, 7 + MINUTE_MS]) => (await watch({ times, nowWallMs })).evidence
  expect(await at(3 * MINUTE_MS + 7)).toBe(
    `it wrote the newer backup ${STORE}/2 at 1970-01-01T00:01:00.008Z, and its next one is not overdue until 1970-01-01T00:03:00.008Z`,
  )
  expect(await at(3 * MINUTE_MS + 8)).toBeNull()
  expect(await at(-MINUTE_MS + 8)).toBeNull()
  expect(await at(MINUTE_MS, [8, 7 + MINUTE_MS])).toBeNull()
  const slower = await watch({ times: every(MINUTE_MS), intervalMs: 1000, nowWallMs: 6 * MINUTE_MS })
  expect(slower.evidence).toContain('newer backup')
})
