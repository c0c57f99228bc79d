import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { crc32c, leaderEpoch, offset, timestampMs } from '@millrace/base'
import { CompressionType, RecordBatchBuilder } from '@millrace/record'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { hasSymlinks } from '../../../test/rig/machine-features.ts'
import logDump from '../src/commands/log-dump.ts'
import { scanSegment } from '../src/log-files/segment-scan.ts'
import { Output } from '../src/terminal/output.ts'
import { callCli, jsonLines } from './run-cli.ts'

const TIME = Date.UTC(2026, 10, 23, 8)

function batch(
  baseOffset: number,
  values: readonly (string | null)[],
  compression: CompressionType = 0,
): Buffer {
  const builder = new RecordBatchBuilder({ maxBytes: 1 << 20 })
  values.forEach((value, index) => {
    const headers = index === 0 ? [{ key: 'from', value: 'test' }] : []
    builder.tryAppend(timestampMs(TIME + index), `k${index}`, value, headers)
  })
  return builder.build({ baseOffset: offset(baseOffset), partitionLeaderEpoch: leaderEpoch(3), compression })
}

let root: string
let segment: string
const good = [batch(0, ['a', 'b']), batch(2, ['c', null, 'e'], CompressionType.gzip), batch(5, ['f'])]

beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'millrace-segments-'))
  segment = join(root, 'flights-0', '00000000000000000000.log')
  mkdirSync(join(root, 'flights-0'))
})
beforeEach(() => writeFileSync(segment, Buffer.concat(good)))
afterAll(() => rmSync(root, { recursive: true }))

/** Leaves a ticket, and a journal of two empty commits as `journal-format.ts` describes them. @returns the journal's path */
function leaveJournal(): string {
  const id = '0123456789abcdef'
  const ticket = join(root, 'flights-0', `journal-${id}-7.tmp`)
  const folder = join(root, 'flush-journal')
  const commits = [0, 1].map((sequence) => {
    const commit = Buffer.alloc(4096)
    commit.write('MRJ1')
    commit.writeUInt32BE(32, 8)
    commit.write(id, 12, 'hex')
    commit.writeUIntBE(sequence, 20, 6)
    commit.writeUInt32BE(crc32c(commit, 8, 32), 4)
    return commit
  })
  onTestFinished(() => [ticket, folder].forEach((path) => rmSync(path, { recursive: true, force: true })))
  writeFileSync(ticket, '')
  mkdirSync(folder)
  const journal = join(folder, `shard-0-${id}.journal`)
  writeFileSync(journal, Buffer.concat(commits))
  return journal
}

function damages(): string[] {
  return [...scanSegment(segment)].flatMap((step) => {
    if (step.kind === 'damage') return [`${step.position}: ${step.reason}`]
    return step.crcValid ? [] : [`${step.position}: crc`]
  })
}

describe('the scan of a segment', () => {
  test('finds every batch of a sound file', () => {
    const batches = [...scanSegment(segment)].map((step) => (step.kind === 'batch' ? step.position : -1))
    expect(batches).toEqual([0, good[0]!.length, good[0]!.length + good[1]!.length])
    expect(damages()).toEqual([])
  })

  test('says where a file is cut short', () => {
    writeFileSync(segment, Buffer.concat(good).subarray(0, -3))
    expect(damages()).toEqual([
      `${good[0]!.length + good[1]!.length}: the batch claims ${good[2]!.length} bytes, the file has ${good[2]!.length - 3} left`,
    ])
    writeFileSync(segment, Buffer.concat([good[0]!, Buffer.alloc(20)]))
    expect(damages()).toEqual([`${good[0]!.length}: 20 bytes at the end are too few for a batch`])
  })

  test('goes on behind a batch with a wrong checksum', () => {
    const bytes = Buffer.concat(good)
    bytes[good[0]!.length - 1]! ^= 1
    writeFileSync(segment, bytes)
    expect(damages()).toEqual(['0: crc'])
    expect([...scanSegment(segment)]).toHaveLength(3)
  })

  test('stops at zeros and at a length that no batch has', () => {
    writeFileSync(segment, Buffer.concat([good[0]!, Buffer.alloc(100)]))
    expect(damages()).toEqual([`${good[0]!.length}: the batch claims 0 bytes, too few for a batch`])
  })

  test('notices offsets that do not rise', () => {
    writeFileSync(segment, Buffer.concat([good[1]!, good[0]!]))
    expect(damages()).toEqual([`${good[1]!.length}: the batch starts at offset 0, the one before ended at 4`])
  })
})

describe('millrace log dump', () => {
  test('prints one line for each batch', async () => {
    const { code, stdout, stderr } = await callCli(['log', 'dump', segment])
    expect(code).toBe(0)
    const rows = stdout.trimEnd().split('\n')
    expect(rows).toHaveLength(4)
    expect(rows[2]).toMatch(/ 2-4 +3 .* gzip +3 +2026-11-23T08:00:00\.002Z +ok$/)
    expect(stderr).toBe('3 batches, 6 records, no damage\n')
  })

  test('prints records with all that they have as JSON', async () => {
    const { stdout } = await callCli(['log', 'dump', '--records', segment, '--output', 'json'])
    const printed = jsonLines(stdout)
    expect(printed.filter(({ type }) => type === 'batch')).toHaveLength(3)
    expect(printed.filter(({ type }) => type === 'record').map(({ value }) => value)).toEqual([
      'a',
      'b',
      'c',
      null,
      'e',
      'f',
    ])
    expect(printed[1]).toEqual({
      type: 'record',
      offset: 0,
      timestamp: TIME,
      key: 'k0',
      value: 'a',
      headers: [{ key: 'from', value: 'test' }],
    })
    expect(printed.at(-1)).toEqual({ type: 'summary', batches: 3, records: 6, damage: 0 })
  })

  test('ends with 1 when the file is damaged, and with words when it is not there', async () => {
    const bytes = Buffer.concat(good)
    bytes[70]! ^= 0xff
    writeFileSync(segment, bytes)
    const dump = await callCli(['log', 'dump', segment])
    expect(dump.code).toBe(1)
    expect(dump.stdout).toContain('WRONG')
    expect(dump.stderr).toContain('is damaged in 1 place')
    expect(await callCli(['log', 'dump', `${segment}x`])).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error: .* does not exist\nSegments are in .*\n$/),
    })
  })
})

test('log dump does not call an index damaged', async () => {
  const { code, stdout, stderr } = await callCli(['log', 'dump', segment.replace('.log', '.index')])
  expect([code, stdout]).toEqual([1, ''])
  expect(stderr).toMatch(/^error: .*\.index is not a segment file\n.*\.log file.*\n$/)
})

test('log dump ends with Ctrl-C in the midst of a file, also where its output never waits', async () => {
  const stdout = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  const interrupt = new AbortController()
  setImmediate(() => interrupt.abort())
  try {
    const invocation = { args: [segment], output: new Output('text'), signal: interrupt.signal }
    await expect(logDump.run({ ...invocation, options: {} as never })).rejects.toThrow('aborted')
  } finally {
    stdout.mockRestore()
  }
})

describe('millrace log verify', () => {
  test.runIf(hasSymlinks)('ends where links lead in circles, as in node_modules', async () => {
    const links = ['a', 'b', 'c'].map((name) => join(root, 'flights-0', name))
    for (const link of links) symlinkSync('..', link)
    const { code, stdout } = await callCli(['log', 'verify', root])
    for (const link of links) rmSync(link)
    expect(code).toBe(0)
    expect(stdout).toContain('flights-0')
  })

  test('says ok for sound partitions', async () => {
    const { code, stdout } = await callCli(['log', 'verify', root])
    expect(code).toBe(0)
    expect(stdout).toMatch(/flights-0 +1 +6 +\d+ B +ok/)
  })

  test('says when the last records may be only in the flush journal', async () => {
    expect((await callCli(['log', 'verify', root])).stderr).not.toContain('flush journal')
    leaveJournal()
    for (const folder of [root, join(root, 'flights-0')]) {
      const { code, stderr } = await callCli(['log', 'verify', folder])
      expect(code).toBe(0)
      expect(stderr).toContain('1 partition may be only in the flush journal')
    }
  })

  test('refuses a copy of a crashed broker that lacks the flush journal', async () => {
    leaveJournal()
    rmSync(join(root, 'flush-journal'), { recursive: true })
    const { code, stdout, stderr } = await callCli(['log', 'verify', root])
    expect(code).toBe(1)
    expect(stdout).toContain('flush-journal: it is missing, although 1 partition used it')
    expect(stderr).not.toContain('The next start writes')
    expect((await callCli(['log', 'verify', join(root, 'flights-0')])).code).toBe(0)
  })

  test('refuses a copy that lacks one file of the flush journal', async () => {
    rmSync(leaveJournal())
    const { code, stdout } = await callCli(['log', 'verify', root])
    expect([code, stdout]).toEqual([
      1,
      expect.stringContaining('.journal: it is missing, although 1 partition'),
    ])
  })

  test('refuses a damaged checkpoint, which would stop the start', async () => {
    const checkpoint = join(root, 'recovery-point-offset-checkpoint')
    writeFileSync(checkpoint, Buffer.alloc(50))
    const { code, stdout } = await callCli(['log', 'verify', root])
    const ofPartition = await callCli(['log', 'verify', join(root, 'flights-0')])
    rmSync(checkpoint)
    expect([code, ofPartition.code]).toEqual([1, 0])
    expect(stdout).toContain(`${root}/recovery-point-offset-checkpoint is damaged. Restore it, or delete it.`)
  })

  test('finds a damaged commit in the flush journal', async () => {
    const journal = leaveJournal()
    writeFileSync(journal, readFileSync(journal).fill(0xff, 20, 21))
    const { code, stdout } = await callCli(['log', 'verify', root, '--output', 'json'])
    expect(code).toBe(1)
    expect(JSON.parse(stdout)).toMatchObject({
      ok: false,
      journalDamage: [{ file: relative(root, journal), reason: 'it has 1 damaged commit' }],
    })
  })

  test('names the damaged file and position, and ends with 1', async () => {
    writeFileSync(segment, Buffer.concat(good).subarray(0, -1))
    const { code, stdout } = await callCli(['log', 'verify', root, '--output', 'json'])
    expect(code).toBe(1)
    expect(JSON.parse(stdout)).toMatchObject({
      ok: false,
      segments: [
        {
          file: relative(root, segment),
          damage: [{ position: good[0]!.length + good[1]!.length }],
        },
      ],
    })
  })

  test('refuses a folder without segments', async () => {
    const { code, stderr } = await callCli(['log', 'verify', tmpdir() + '/millrace-nothing-here'])
    expect(code).toBe(1)
    expect(stderr).toContain('does not exist')
  })
})
