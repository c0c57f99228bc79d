import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { FaultKind } from './fault.ts'
import { judgeHistory } from './judge-history.ts'
import { Nemesis } from './nemesis.ts'
import { withHistory } from './run.ts'

/** Runs faults that take no time, in a run that is over before the repeats. */
async function verdictAfter(kinds: FaultKind[], results: Record<string, boolean[]> = {}): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'millrace-verdict-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const historyFile = join(directory, 'history.ndjson')
  const stub = new Proxy({}, { get: (_, name: string) => async () => results[name]?.shift() ?? [] })
  const eye = { nodeOf: async (aim: string) => aim, allInSync: stub.allInSync }
  await withHistory({ historyFile, idempotent: true }, async (recorder) => {
    const nemesis = new Nemesis({ target: stub, eye, events: stub, recorder })
    const faults = kinds.map((kind) => ({ kind, aim: 'broker-1', atMs: 0, durationMs: 0, skewMs: 0 }))
    await nemesis.run(faults, 'allInSync' in results ? Infinity : -1, new AbortController().signal)
  })
  return (await judgeHistory(historyFile)).text
}

it('names no kind as left out of which only a repeat was', async () => {
  expect(await verdictAfter(['kill', 'kill'])).not.toContain('left out')
  expect(await verdictAfter(['wipe', 'wipe'], { allInSync: [false, true] })).not.toContain('left out')
})

it('names a kind that never happened, even if it began', async () => {
  const text = await verdictAfter(['kill', 'wipe', 'corrupt'], {
    allInSync: [false],
    corruptSegment: [false],
  })
  expect(text).toMatch(/left out these faults:\n {2}wipe: not all .*\n {2}corrupt: .*has no records$/)
})
