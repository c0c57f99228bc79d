// @module-tag volume
/** Every file that a node writes, with each of the damages that disks, tools and people do to files, and then a start. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { sampledTests, stride } from '../../../../test/rig/volume.ts'
import { startEmbeddedServer } from '../../src/embedded-server.ts'
import {
  Complaints,
  copyFolder,
  DAMAGES,
  type Damage,
  fill,
  filesIn,
  names,
  readAll,
  VALUES,
} from './damaged-directory.ts'

const SETTINGS = { 'flush.policy': 'commit', 'log.flush.offset.checkpoint.interval.ms': 20 }
/** Starts wait for sessions and elections, not for the processor. */
const AT_ONCE = 32

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-damage-'))
})
afterAll(() => rmSync(folder, { recursive: true }))

interface Case {
  readonly file: string
  readonly damage: Damage
}

/** @returns those that led neither to all records nor to a refusal that names the file */
async function wrongOutcomes(
  files: readonly string[],
  outcomeOf: (one: Case, data: string) => Promise<string | null>,
) {
  const cases = files.flatMap((file) => Object.keys(DAMAGES).map((damage) => ({ file, damage }) as Case))
  const wrong: string[] = []
  const work = cases.filter((_, index) => index % stride(13) === 0).entries()
  const next = async (): Promise<void> => {
    for (const [index, one] of work) {
      const outcome = await outcomeOf(one, join(folder, `case-${index}`))
      if (outcome !== null) wrong.push(`${one.file} ${one.damage}: ${outcome}`)
      rmSync(join(folder, `case-${index}`), { recursive: true })
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, next))
  return wrong
}

/** Reads, or hears why not. @returns null when all is as it should be */
async function judge(bootstrap: string, file: string, complaints: Complaints): Promise<string | null> {
  const abort = new AbortController()
  const reading = readAll(bootstrap, abort.signal)
  // It is aborted when the refusal was told: nobody waits for it then.
  reading.catch(() => {})
  const read = await Promise.race([reading, complaints.refusalOf(file)])
  abort.abort()
  return read === null || read.join() === VALUES.join()
    ? null
    : `${read.length} records. ${complaints.lines.join('. ')}`
}

describe('any file of a data folder that is empty, cut, full of NULs or gone leads to all records, or a refusal that names it', () => {
  const original = (end: string): string => join(folder, end)

  beforeAll(async () => {
    const server = await startEmbeddedServer({ settings: { ...SETTINGS, 'data.dir': original('stopped') } })
    await fill(server.bootstrap, 1)
    // What a process leaves that is killed at rest.
    const saved = (file: string): string => readFileSync(join(original('stopped'), file), 'utf8')
    await vi.waitFor(() => {
      expect(saved('topic-id-checkpoint')).toContain('trips 0 ')
      for (const file of ['recovery-point-offset-checkpoint', 'replication-offset-checkpoint'])
        expect(saved(file)).toContain(`trips 0 ${VALUES.length}\n`)
    }, WAIT_MS)
    copyFolder(original('stopped'), original('killed'))
    await server.close()
  })

  sampledTests(1, ['stopped', 'killed'])('of one node that was %s', async (end) => {
    const files = filesIn(original(end))
    expect(files.length).toBeGreaterThan(20)
    const wrong = await wrongOutcomes(files, async ({ file, damage }, data) => {
      copyFolder(original(end), data)
      DAMAGES[damage](join(data, file))
      const complaints = new Complaints()
      try {
        await using server = await startEmbeddedServer({
          settings: { 'data.dir': data },
          log: complaints.log,
        })
        return await judge(server.bootstrap, file, complaints)
      } catch (error) {
        return names((error as Error).message, file) ? null : (error as Error).message
      }
    })
    expect(wrong).toEqual([])
  })

  // A log that was cut between two batches above its recovery point has the same bytes as one that ended there.
  test.each([
    ['stopped', 0],
    ['killed', 1],
  ])('a node that was %s warns %i times of what its start cannot check', async (end, count) => {
    const data = join(folder, `whole-${end}`)
    copyFolder(original(end), data)
    const { log, lines } = new Complaints()
    const server = await startEmbeddedServer({ settings: { 'data.dir': data }, log })
    await server.close()
    expect(lines.filter((line) => line.includes('did not stop cleanly'))).toHaveLength(count)
  })
})
