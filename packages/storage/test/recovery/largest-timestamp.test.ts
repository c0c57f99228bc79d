/** Retention goes by a segment's largest timestamp, which a start takes from the time index. */
import { expect, test } from 'vitest'
import { batch, close, DIRECTORY, flush, offset, openLog, simDisk, write } from '../rig.ts'

const BATCHES = 30
const LARGEST = 1_700_000_900_000
const RETENTION_MS = 1000
const ENTRY_BYTES = 12
const CONFIG = { segmentBytes: 2 ** 20, indexIntervalBytes: 150, retentionMs: RETENTION_MS }
const PATH = `${DIRECTORY}/00000000000000000000`

function closedLog(youngest: number) {
  const disk = simDisk()
  const log = openLog(disk, { config: CONFIG })
  for (let index = 0; index < BATCHES; index++)
    write(log, batch({ timestamp: index === youngest ? LARGEST : LARGEST - 900_000 + index, valueBytes: 40 }))
  flush(log, disk)
  expect(close(log, disk)).toBeNull()
  const reopen = (cleanShutdown = true) =>
    openLog(disk, { cleanShutdown, recoveryPoint: offset(BATCHES), config: CONFIG })
  return { disk, reopen }
}

function flipped(bytes: Buffer, bit: number): Buffer {
  const copy = Buffer.from(bytes)
  copy[bit >> 3]! ^= 1 << (bit & 7)
  return copy
}

const startsAroundExpiry = (log: ReturnType<typeof openLog>) =>
  [0, 1].map((lateMs) => log.startAfterRetention(LARGEST + RETENTION_MS + lateMs, offset(BATCHES)))

for (const youngest of [0, 11, BATCHES - 1])
  for (const isClean of [true, false])
    test(`a damaged time index neither speeds up nor holds up retention: batch ${youngest} is the youngest, clean stop: ${isClean}`, () => {
      const { disk, reopen } = closedLog(youngest)
      const good = disk.contentOf(`${PATH}.timeindex`)
      const bad: Buffer[] = [Buffer.alloc(0), Buffer.alloc(good.length), Buffer.alloc(good.length, 0xff)]
      for (let bit = 8 * (good.length - ENTRY_BYTES); bit < 8 * good.length; bit++)
        bad.push(flipped(good, bit))
      for (const content of bad) {
        disk.replaceAtRest(`${PATH}.timeindex`, () => content)
        expect(startsAroundExpiry(reopen(isClean)), content.toString('hex')).toEqual([0, BATCHES])
      }
    })

test.each(['.index', '.timeindex'])('a rebuilt %s keeps none of its garbage', (suffix) => {
  const { disk, reopen } = closedLog(11)
  const good = disk.contentOf(PATH + suffix)
  disk.replaceAtRest(PATH + suffix, () => Buffer.alloc(good.length + 1, 0xf0))
  close(reopen(), disk)
  expect(disk.contentOf(PATH + suffix)).toEqual(good)
})
