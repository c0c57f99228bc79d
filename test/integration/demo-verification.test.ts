import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline/promises'
import { describe, expect, test, vi } from 'vitest'
import { contentHash, differences, FlightCollector, loadFlights } from '../../scripts/demo/flights.ts'
import { root } from '../rig/broker-process.ts'
import { DEV_OFFSETS, freePort } from '../rig/free-port.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { runTool } from '../rig/tool.ts'

function collected(...records: readonly [origin: string, value: string][]): FlightCollector {
  const collector = new FlightCollector()
  for (const [origin, value] of records) collector.add(origin, value)
  return collector
}

const sent = collected(['SFO', '1'], ['JFK', '2'], ['SFO', '3'])

describe('the verification of the demo', () => {
  test('accepts the same records with keys interleaved differently', () => {
    const found = collected(['JFK', '2'], ['SFO', '1'], ['SFO', '3'])
    expect(differences(sent, found)).toEqual([])
    expect(contentHash(found.byOrigin)).toBe(contentHash(sent.byOrigin))
  })

  test.each([
    [
      'a missing record',
      collected(['SFO', '1'], ['JFK', '2']),
      ['2 records instead of 3', 'key SFO: record 1 is missing instead of 3'],
    ],
    [
      'a record twice',
      collected(['SFO', '1'], ['JFK', '2'], ['SFO', '3'], ['SFO', '3']),
      ['4 records instead of 3', 'key SFO: 1 records too many'],
    ],
    [
      'swapped records of a key',
      collected(['SFO', '3'], ['JFK', '2'], ['SFO', '1']),
      ['key SFO: record 0 is 3 instead of 1'],
    ],
    [
      'a changed value',
      collected(['SFO', '1'], ['JFK', 'x'], ['SFO', '3']),
      ['key JFK: record 0 is x instead of 2'],
    ],
    [
      'a record under another key',
      collected(['SFO', '1'], ['JFK', '2'], ['SEA', '3']),
      ['key SFO: record 1 is missing instead of 3', 'key SEA was never sent'],
    ],
  ])('notices %s', (_what, found, problems) => {
    expect(differences(sent, found)).toEqual(problems)
    expect(contentHash(found.byOrigin)).not.toBe(contentHash(sent.byOrigin))
  })

  test('has 20,000 flights to work with', () => {
    const flights = loadFlights()
    expect(flights).toHaveLength(20_000)
    expect(flights[0]).toEqual({
      date: '2001/01/01 00:47',
      delay: 66,
      distance: 1750,
      origin: 'DTW',
      destination: 'LAS',
    })
  })
})

test('the cluster of a demo that is killed ends, too', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-demo-test-'))
  const port = await freePort(DEV_OFFSETS)
  const program = `
    const { DevCluster } = await import(${JSON.stringify(join(root, 'scripts/demo/dev-cluster.ts'))})
    await DevCluster.start(${JSON.stringify(folder)}, ${port})
    console.log('ready')`
  const demo = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const lines = createInterface(demo.stdout)
  await new Promise((resolve) => lines.once('line', resolve))
  const isRunning = async (): Promise<boolean> =>
    (await runTool('pgrep', ['-f', `data ${folder}`])).code === 0
  expect(await isRunning()).toBe(true)
  demo.kill('SIGKILL')
  await vi.waitFor(async () => expect(await isRunning()).toBe(false), WAIT_MS)
  rmSync(folder, { recursive: true })
})
