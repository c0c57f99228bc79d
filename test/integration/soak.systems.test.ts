/** Short soaks, and one that is long enough to judge growth. */
import { globSync } from 'node:fs'
import { basename } from 'node:path'
import { expect, it } from 'vitest'
import { SoakRun } from '../rig/soak-run.ts'

it('a soak runs its load, and after Ctrl-C gives a partial verdict and leaves nothing behind', async () => {
  await using soak = new SoakRun()
  await expect.poll(() => soak.output).toMatch(/of 60 min .* [1-9]\d* topics/)
  soak.child.kill('SIGINT')
  expect(await soak.exitCode, soak.output).toBe(0)
  for (const figure of ['records read', 'classic groups', 'share groups'])
    expect(soak.output).toMatch(new RegExp(`^${figure} +[1-9]`, 'm'))
  expect(soak.output).toMatch(/^live heap \(MiB\)( +[1-9][\d.]+ → [1-9][\d.]+){3}$/m)
  expect(soak.output).toMatch(/^PARTIAL[^]*too short to judge growth/m)
  expect(globSync('millrace-{soak,cluster}-*', { cwd: soak.temporary })).toEqual([])
})

it('a soak fails when a record is lost, and keeps the logs', async () => {
  await using soak = new SoakRun('--minutes', '0.1', '--plant', 'loss')
  expect(await soak.exitCode, soak.output).toBe(1)
  expect(soak.output).toMatch(/^WRONG: lost: the record \d+ at offset \d+ of ledger-0$/m)
  const kept = globSync('millrace-{soak,cluster}-*/*', { cwd: soak.temporary }).map((path) => basename(path))
  expect(kept).toEqual(expect.arrayContaining(['node-1.log', 'report.txt']))
  expect(kept).not.toContain('node-1')
})

it('a soak rejects a plant that it does not know', async () => {
  await using soak = new SoakRun('--plant', 'memory,threads')
  expect(await soak.exitCode).toBe(2)
  expect(soak.output).toContain("--plant: there is no 'threads'")
})

it('a soak finds each planted leak', async () => {
  await using soak = new SoakRun('--minutes', '4', '--plant', 'memory,descriptors,files,series')
  expect(await soak.exitCode, soak.output).toBe(1)
  for (const resource of ['live heap', 'descriptors', 'files', 'metric series'])
    expect(soak.output).toContain(`WRONG: node 1 keeps growing in ${resource}`)
})
