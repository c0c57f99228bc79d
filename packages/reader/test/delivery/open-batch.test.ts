import { expect, test } from 'vitest'
import { openBatch } from '../../src/delivery/open-batch.ts'
import { CorruptBatchError } from '../../src/errors.ts'
import { AnswerMemory } from '../../src/fetch/answer-memory.ts'
import { PartitionCursor } from '../../src/fetch/partition-cursor.ts'
import { batchOf } from '../reader-rig.ts'

const KIB = 1024

/** A chunk of one batch at the start of an answer. */
function rig(chunkBytes: number, answerBytes: number, sharesAnswers: boolean) {
  const answer = Buffer.alloc(answerBytes)
  const end = batchOf(['x'.repeat(chunkBytes / 2)]).copy(answer)
  const memory = new AnswerMemory()
  memory.onPooled(() => answer.fill(0))
  const cursor = new PartitionCursor('flights', 0, { offset: 0 }, undefined)
  const chunk = { cursor, records: answer.subarray(0, end), at: 0, end, memory }
  const open = () => openBatch(chunk, {}, { checkCrc: true, decompressedBytesMax: KIB, sharesAnswers })
  return { answer, memory, open }
}

test.each([
  ['a large chunk is shared', 900, 4096, true, true],
  ['a large chunk is copied unless sharing is asked for', 900, 4096, false, false],
  ['a small chunk is copied', 200, 256, true, false],
  ['a small part of its answer is copied', 900, 8192, true, false],
])('%s, and its records outlast the release', (_, chunkKib, answerKib, sharesAnswers, isShared) => {
  const { answer, memory, open } = rig(chunkKib * KIB, answerKib * KIB, sharesAnswers)
  const value = open().nextRecord().valueBuffer()
  memory.release()
  const wasRecycled = answer.equals(Buffer.alloc(answer.length))
  expect([value.buffer === answer.buffer, wasRecycled]).toEqual([isShared, !isShared])
  expect(value.equals(Buffer.alloc((chunkKib * KIB) / 2, 'x'))).toBe(true)
})

test('the checksum of a shared batch is checked', () => {
  const { answer, open } = rig(900 * KIB, 1024 * KIB, true)
  answer[500 * KIB] ^= 1
  expect(open()).toBeInstanceOf(CorruptBatchError)
})
