import { expect, test } from 'vitest'
import { parentDirOf } from '../src/files/file-name.ts'
import { DeletedDirectories } from '../src/directory/deleted-directories.ts'
import { clean, keyedBatch, readRecordsOf, statesOf } from './compaction/cleaning-rig.ts'
import { DIRECTORY, diskErrorOf, flush, offset, openLog, simDisk, time, write } from './rig.ts'

test.each(['linux', 'windows', 'macos'] as const)(
  'a log goes through its whole life on %s',
  async (platform) => {
    const disk = simDisk({ platform })
    const config = { cleanupPolicy: ['compact', 'delete'], retentionMs: 1 } as const
    let log = openLog(disk, { config })
    for (const name of ['.DS_Store', '._00000000000000000000.log', 'Thumbs.db', 'desktop.ini'])
      disk.close(disk.open(`${DIRECTORY}/${name}`, 'create'))
    for (let index = 0; index < 200; index++)
      write(log, keyedBatch([{ key: `${index % 2}`, value: `${index}` }]), index >> 6)
    log.flush(() => {})
    log.truncateTo(offset(150))
    expect(flush(log, disk)).toBeNull()

    await clean(log, disk)
    const records = readRecordsOf(log)
    expect(records.length).toBeLessThan(100)
    expect([...statesOf(records).values()].toSorted()).toEqual(['148', '149'])

    disk.crash({ mode: 'none' })
    log = openLog(disk, { config })
    expect(readRecordsOf(log)).toEqual(records)
    flush(log, disk)
    log.applyRetention(time(1_700_000_000_002), offset(150))
    expect([flush(log, disk), log.logStartOffset]).toEqual([null, 150])

    write(log, undefined, 9)
    log.flush(() => {})
    log.abandon()
    if (platform === 'windows') expect(diskErrorOf(() => log.remove()).code).toBe('EBUSY')
    disk.settle()
    log.remove()
    new DeletedDirectories(disk).removeLeftovers('/data')
    expect(disk.list('/data')).toEqual([])
    expect(write(openLog(disk))).toBe(0)
  },
)

test('the parents of a path on Windows lead to its drive', () => {
  const paths = ['C:\\a\\data/t-0', 'C:\\a\\data', 'C:\\a\\', 'C:\\', '.']
  expect(paths.slice(0, -1).map(parentDirOf)).toEqual(paths.slice(1))
})
