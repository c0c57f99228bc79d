import { buildEndTxnBatch, readEndTxnMarker } from '@millrace/record'
import { expect, test } from 'vitest'
import { acceptLoss, findLoss, createDryRunDisk } from '../../src/index.ts'
import { scanIntactBatches } from '../../src/recovery/set-aside.ts'
import { segment } from '../recovery/three-segments.ts'
import { batch, flush, offset, openLog, simDisk, write } from '../rig.ts'

/** `a0` is a record of producer a in epoch 0, `a0+` its commit marker, and `a0-` its abort marker. */
function batchOf(word: string, baseSequence: number): Buffer {
  const producer = { producerId: word.codePointAt(0)!, producerEpoch: Number(word[1]) }
  if (!/[+-]/.test(word)) return batch({ ...producer, baseSequence, isTransactional: true })
  const type = word.includes('+') ? 'commit' : 'abort'
  return buildEndTxnBatch({ ...producer, type, timestamp: 2000, coordinatorEpoch: 0 })
}

/**
 * A word with `!` is overwritten with zeros, and one with `?` gets a flipped bit at `flipAt`.
 * @returns the offsets of the records that are committed after the repair, and of those in open transactions
 */
async function repaired(history: string, { flipAt = 65, keepsLastOpen = false } = {}) {
  const disk = simDisk()
  const words = history.split(' ')
  const batches = words.map(batchOf)
  const first = openLog(disk)
  for (const bytes of batches) write(first, bytes)
  flush(first, disk)
  disk.crash({ mode: 'all' })
  let position = 0
  for (const [index, { length }] of batches.entries()) {
    const at = position
    if (words[index]!.includes('?')) disk.flipBit(segment(0), at + flipAt, 0)
    if (words[index]!.includes('!'))
      disk.replaceAtRest(segment(0), (bytes) => Buffer.from(bytes).fill(0, at, at + length))
    position += length
  }
  const trial = createDryRunDisk(disk)
  const end = offset(words.length)
  const log = openLog(trial, { recoveryPoint: end, config: { retentionMs: -1 } })
  await acceptLoss(trial, log, findLoss(trial, log, end, true, keepsLastOpen)!)
  expect(findLoss(trial, log, end, true)).toBeNull()
  const committed: number[] = []
  const open = new Map<number, number[]>()
  for (const each of scanIntactBatches(trial, segment(0), 0)) {
    const records = open.get(each.producerId) ?? []
    if (each.isControl && readEndTxnMarker(each)!.type === 'commit') committed.push(...records)
    if (each.recordCount > 0) open.set(each.producerId, each.isControl ? [] : [...records, each.baseOffset])
  }
  return { committed, open: [...open.values()].flat() }
}

test.each([
  ['a0 a0-! a0 a0+', [2]],
  ['a0 a1-! a1 a2+', [2]],
  ['a0 a0-! a1! a1+', []],
  ['a0 a0-! a0 a0-! a0 a0+', [4]],
  ['a0 a0-!', []],
  ['a0 b0 b0-! a0+ b0 b0+ b0 b0+', [6]],
  ['a0 b0 b0-!', []],
])('no later commit covers records whose abort marker is lost: %s', async (history, committed) => {
  expect(await repaired(history)).toEqual({ committed, open: [] })
})

test.each([
  ['a0 b0? a0 a0+', [0, 2]],
  ['a0 b0! b0! a0 a1+', [0, 3]],
  ['a0 b0! a1+', [0]],
  ['a0 a0+ b0! a0 a0+', [0, 3]],
  ['a0 b0 b0-! a0- b0 b0+', [4]],
])('a transaction that provably lost no marker keeps its outcome: %s', async (history, committed) => {
  expect(await repaired(history)).toEqual({ committed, open: [] })
})

test.each([18, 22, 26, 50, 69])(
  'a marker with a flipped bit in byte %i keeps its producer and its type',
  async (flipAt) => {
    const { committed } = await repaired('b0 c0 b0-? b0 c0+? b0+', { flipAt })
    expect(committed).toEqual([1, 3])
  },
)

test("a producer's last transaction is left to the coordinator, unless it spans two epochs", async () => {
  expect((await repaired('a0 b0! a0', { keepsLastOpen: true })).open).toEqual([0, 2])
  expect((await repaired('a0 a1-! a1', { keepsLastOpen: true })).open).toEqual([2])
})
