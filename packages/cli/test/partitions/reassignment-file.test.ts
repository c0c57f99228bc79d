import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { parseReassignments, readReassignments } from '../../src/partitions/reassignment-file.ts'

const parse = (plan: unknown) => parseReassignments(JSON.stringify(plan), 'plan.json', expect.unreachable)

describe("Kafka's file of reassignments", () => {
  test('says which brokers are to have which partitions', () => {
    const partitions = [
      { topic: 't', partition: 0, replicas: [3, 1], log_dirs: ['any', 'any'] },
      { topic: 't', partition: 1, replicas: [2] },
    ]
    expect(parse({ version: 1, partitions })).toEqual([
      { topic: 't', partition: 0, replicas: [3, 1] },
      { topic: 't', partition: 1, replicas: [2] },
    ])
  })

  const one = { topic: 't', partition: 0, replicas: [1] }
  test.each([
    ['another version', { version: 2, partitions: [one] }, /version is not the number 1/],
    ['no partitions', { version: 1, partitions: [] }, /no partitions/],
    [
      'a partition without a topic',
      { version: 1, partitions: [{ ...one, topic: '' }] },
      /entry 1 .* no topic/,
    ],
    ['a partition without a number', { version: 1, partitions: [{ ...one, partition: -1 }] }, /no partition/],
    ['numbers as text', { version: 1, partitions: [{ ...one, replicas: ['1'] }] }, /the number 1 as text/],
    ['no replicas', { version: 1, partitions: [{ ...one, replicas: [] }] }, /no list of replicas/],
    ['a broker twice', { version: 1, partitions: [{ ...one, replicas: [1, 1] }] }, /names a broker twice/],
    ['a partition twice', { version: 1, partitions: [one, one] }, /t-0 is there twice/],
    [
      'a choice of directories',
      { version: 1, partitions: [{ ...one, log_dirs: ['/data'] }] },
      /log directory/,
    ],
    ['an entry that is none', { version: 1, partitions: [null] }, /entry 1 .* not an object/],
  ])('is refused with %s, and its form is shown', (_what, plan, message) => {
    expect(() => parse(plan)).toThrow(
      expect.objectContaining({
        code: 'INVALID_FILE',
        message: expect.stringMatching(message),
        hint: expect.stringContaining('"version":1'),
      }),
    )
  })

  test('is read with one warning for each key that is ignored', () => {
    const warnings: string[] = []
    const entry = (partition: number): string =>
      `{ "topic": "t", "partition": ${partition}, "replicas": [1], "replicas": [2], "logdirs": [] }`
    const text = ` { "version": 1, "throttle": 5, "partitions": [${entry(0)}, ${entry(1)}] }`
    expect(parseReassignments(text, 'plan.json', (warning) => warnings.push(warning))).toHaveLength(2)
    expect(warnings).toEqual([
      'plan.json: the plan has a key "throttle" that is ignored',
      'plan.json: entry 1 of partitions has a key "replicas" twice, and only the last one counts',
      'plan.json: entry 1 of partitions has a key "logdirs" that is ignored; did you mean log_dirs?',
    ])
  })

  test('is read in the encodings that editors save it in, or refused with the cause', () => {
    const folder = mkdtempSync(join(tmpdir(), 'millrace-plan-'))
    const path = join(folder, 'plan.json')
    const text = JSON.stringify({ version: 1, partitions: [one] })
    for (const bytes of [Buffer.from(`\ufeff${text}\r\n`), Buffer.from(`\ufeff${text}`, 'utf16le')]) {
      writeFileSync(path, bytes)
      expect(readReassignments(path, expect.unreachable)).toEqual([one])
    }
    writeFileSync(path, Buffer.from(text.replace('"t"', '"tö"'), 'latin1'))
    expect(() => readReassignments(path, expect.unreachable)).toThrow(
      /plan\.json, line 1: the file is not UTF-8/,
    )
    rmSync(folder, { recursive: true })
  })

  test('is refused when it is no JSON, or not there', () => {
    expect(() => parseReassignments('{', 'plan.json', expect.unreachable)).toThrow(/^plan\.json: not JSON/)
    expect(() => readReassignments('/nowhere/plan.json', expect.unreachable)).toThrow(
      /^cannot read \/nowhere\/plan\.json/,
    )
  })
})
