import { expect, it } from 'vitest'
import { StagedBatches } from '../../src/log/staged-batches.ts'
import { baseOffsets, openLog, readAll, simDisk, TestLogger, write } from '../rig.ts'

it('writes more batches than a function call takes arguments, in order, through short writes', () => {
  const expected = Buffer.from(Array.from({ length: 600_000 }, (_, i) => i % 251))
  const file = Buffer.alloc(expected.length)
  const pwritev = (_file, chunks, position) => Buffer.concat(chunks).subarray(0, 2999).copy(file, position)
  const staged = new StagedBatches({ pwritev })
  for (let at = 0; at < expected.length; at += 3) staged.add(expected.subarray(at, at + 3))
  staged.write({ file: 1, writtenBytes: 0, onWritten() {} })
  expect(file.equals(expected)).toBe(true)
})

it('rejects a write that gets no descriptor, and accepts the next', () => {
  const disk = simDisk()
  const logger = new TestLogger()
  const log = openLog(disk, { logger })
  write(log)
  for (const operation of ['pwritev', 'truncate']) disk.injectFault({ operation, code: 'EMFILE' })
  expect(() => write(log)).toThrow('EMFILE')
  expect(logger.lines).toEqual(['no file descriptor left for the log: raise the limit of open files'])
  expect(log.failure).toBeNull()
  write(log)
  expect(baseOffsets(readAll(log))).toEqual([0, 1])
})
