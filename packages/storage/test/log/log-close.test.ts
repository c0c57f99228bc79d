import { expect, test, vi } from 'vitest'
import {
  batch,
  close,
  epoch,
  offset,
  openLog,
  readAll,
  segmentFiles,
  simDisk,
  write,
  DIRECTORY,
} from '../rig.ts'

function closedDisk(batches = 8) {
  const disk = simDisk()
  const log = openLog(disk)
  for (let i = 0; i < batches; i++) write(log)
  close(log, disk)
  return disk
}

test.each([0, 8])('an unchanged log of %i batches closes without a sync', (batches) => {
  const disk = closedDisk(batches)
  const log = openLog(disk, { cleanShutdown: true })
  log.assignEpochStart(epoch(5))
  expect(readAll(log)).toHaveLength(batches)
  const sync = vi.spyOn(disk, 'sync')
  expect([log.isClaimed, log.closeIfUnmodified()]).toEqual([true, true])
  expect(sync).not.toHaveBeenCalled()
  for (const use of [() => write(log), () => log.flush(() => {}), () => log.read({})])
    expect(use).toThrow('closed log')
})

test.each([
  ['a staged batch', (log) => log.append(batch(), 0)],
  ['a write', (log) => write(log)],
  ['a truncation', (log) => log.truncateTo(1)],
  ['corruption', (log) => log.markCorrupt({ offset: 1 })],
])('a log is not at rest after %s', (_, change) => {
  const log = openLog(closedDisk(), { cleanShutdown: true })
  change(log)
  expect(log.closeIfUnmodified()).toBe(false)
})

test.each(['.index', 'leader-epoch-checkpoint', 'partition.metadata'])(
  'a log that has rebuilt its %s is not at rest',
  (suffix) => {
    const disk = closedDisk()
    disk.deleteAtRest(`${DIRECTORY}/${segmentFiles(disk, suffix)[0]}`)
    expect(openLog(disk, { cleanShutdown: true }).closeIfUnmodified()).toBe(false)
  },
)

test('a log is not at rest after a crash', () => {
  expect(openLog(closedDisk(), { recoveryPoint: offset(8) }).closeIfUnmodified()).toBe(false)
})

test.each([
  { operation: 'open', code: 'EMFILE', failure: undefined },
  { operation: 'pwritev', code: 'ENOSPC', failure: undefined },
  { operation: 'pwritev', code: 'EIO', failure: 'EIO' },
])('$code on an index makes a close unclean, and only an I/O error fails the log', async (fault) => {
  const disk = simDisk()
  const log = openLog(disk)
  write(log)
  disk.injectFault({ ...fault, path: /\.timeindex$/ })
  const closed = new Promise((resolve) => log.close(resolve))
  disk.settle()
  expect(await closed).toMatchObject({ code: fault.code })
  expect(log.failure?.code).toBe(fault.failure)
  expect(readAll(openLog(disk))).toHaveLength(1)
})
