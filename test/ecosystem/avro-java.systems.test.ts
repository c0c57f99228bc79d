/** Apache Avro's Java library judges our parser, canonical texts, verdicts and bytes. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import {
  avroFormat,
  branchName,
  parseAvro,
  type Resolution,
  resolveAvro,
} from '../../packages/schema-formats/src/avro/avro-format.ts'
import { generatedPair } from '../../packages/schema-formats/test/avro/generated-pairs.ts'
import { ACCEPTED, REFUSED } from '../../packages/schema-formats/test/avro/unusual-schemas.ts'
import { avroCodec } from '../../packages/schemas/src/avro/avro-codec.ts'
import { avroTools } from '../../packages/schemas/src/avro/avro-tools.ts'
import { generatedValue } from '../../packages/schemas/test/avro/generated-value.ts'
import { SHORT_RUN_JVM } from '../rig/java.ts'
import { mavenClassPath } from './java-program.ts'

const PAIRS = 10_000
const classPath = mavenClassPath('org.apache.avro', ['avro'], '1.12.1')

const source = (text: string): { text: string; imports: [] } => ({ text, imports: [] })
const canonical = (text: string): string => avroFormat.canonical(source(text), false)
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

function askJava(rows: readonly (readonly string[])[]): string[][] {
  const args = ['-Xmx400m', ...SHORT_RUN_JVM, '-cp', classPath!, join(import.meta.dirname, 'AvroJudge.java')]
  const input = rows.map((cells) => cells.join('\t')).join('\n')
  const lines = execFileSync('java', args, {
    input,
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
    stdio: 'pipe',
  }).split('\n')
  expect(lines).toHaveLength(rows.length + 1)
  return lines.slice(0, -1).map((line) => line.split('\t'))
}

function pairsOf(readerText: string, writerText: string): Resolution[] {
  const pairs = new Set([resolveAvro(parseAvro(source(readerText)).root, parseAvro(source(writerText)).root)])
  for (const { parts } of pairs) for (const { resolution } of parts) pairs.add(resolution)
  return [...pairs]
}

/** A checker accepts any branch of a union that fits, but a reader insists on the one with the writer's full name. */
function passesByNamesake(readerText: string, writerText: string): boolean {
  return pairsOf(readerText, writerText).some(
    ({ isCompatible, writer, parts }) =>
      isCompatible &&
      parts.some(
        ({ resolution }) => !resolution.isCompatible && branchName(resolution.reader) === branchName(writer),
      ),
  )
}

/**
 * Java's reader differs from ours in three ways. It forces a union's default into an earlier branch (0.5
 * becomes the int 0). It ignores the aliases of fields if the record's name changed. And an alias takes the value away
 * from the field or branch that has this name.
 */
function javaMayMisread(readerText: string, writerText: string): boolean {
  for (const { reader, writer, parts } of pairsOf(readerText, writerText)) {
    const branches =
      reader.kind === 'union' && writer.kind !== 'union' ? parts.map((part) => part.resolution.reader) : []
    if (branches.slice(1).some((branch) => 'aliases' in branch && branch.aliases.size > 0)) return true
    if (reader.kind !== 'record' || writer.kind !== 'record') continue
    for (const { name, type, aliases } of reader.fields) {
      if (type.kind === 'union' && !writer.fields.some((field) => field.name === name)) return true
      if (aliases.length > 0 && reader.fullName !== writer.fullName) return true
      if (reader.fields.some((field) => aliases.includes(field.name))) return true
    }
  }
  return false
}

/** Java rounds an integer that it promotes to a float or a double. We keep the integer, or fail. */
function javaMayRound(readerText: string, writerText: string, value: string): boolean {
  return (
    /2147483647|9007199254740993/.test(value) &&
    pairsOf(readerText, writerText).some(({ reader, writer }) =>
      /^(?:int float|long float|long double)$/.test(`${writer.kind} ${reader.kind}`),
    )
  )
}

it('Java accepts, prints and refuses unusual schemas as we do', ({ skip }) => {
  if (classPath === null) return skip('Java or Maven is not installed')
  const answers = askJava([...ACCEPTED, ...REFUSED.map(([text]) => text)].map((text) => [text, text, '']))
  expect(answers.map(([text]) => text!.replace(/^!.*/, '!'))).toEqual([
    ...ACCEPTED.map(canonical),
    ...REFUSED.map(() => '!'),
  ])
})

it('Java agrees on 10,000 generated pairs, and compatible pairs decode', ({ skip }) => {
  if (classPath === null) return skip('Java or Maven is not installed')
  const rows: [reader: string, writer: string, value: string][] = []
  for (let seed = 0; rows.length < PAIRS; seed++) {
    const { reader, writer } = generatedPair(seed)
    rows.push([reader, writer, generatedValue(writer, seed) ?? ''])
  }
  const counts = { compatible: 0, decoded: 0, decodedByJava: 0 }
  for (const [seed, [text, verdict, written, read]] of askJava(rows).entries()) {
    const [reader, writer, value] = rows[seed]!
    const where = `seed ${seed}: ${rows[seed]!.join('\n')}`
    const change = {
      newer: source(reader),
      older: source(writer),
      direction: 'BACKWARD',
      policy: 'STRICT',
    } as const
    const isCompatible = avroFormat.compare(change).length === 0
    expect.soft([canonical(reader), isCompatible], where).toEqual([text, verdict === 'COMPATIBLE'])
    counts.compatible += Number(isCompatible)
    if (!isCompatible || value === '') continue

    const encode = avroTools.jsonEncoder(source(writer))
    const bytes = Buffer.from(encode(value))
    expect.soft(hex(encode(avroTools.jsonDecoder(source(writer))(bytes, 0))), where).toBe(hex(bytes))
    if (read!.startsWith('!') && passesByNamesake(reader, writer)) continue
    if (javaMayRound(reader, writer, value)) continue
    const codec = avroCodec(reader)
    const resolved = codec.encode(codec.decoderFor(source(writer))(bytes, 0), Buffer.of())
    counts.decoded++
    // Java's reader fails on some pairs that its checker accepts. Bare bytes have no length in a Kafka record.
    if (
      read!.startsWith('!') ||
      [text!, canonical(writer)].some((each) => /^(?:\{"type":)?"bytes"/.test(each))
    )
      continue
    expect.soft(hex(bytes), where).toBe(written)
    if (javaMayMisread(reader, writer)) continue
    expect.soft(hex(resolved), where).toBe(read)
    counts.decodedByJava++
  }
  console.log(`${(100 * counts.compatible) / PAIRS} % of ${PAIRS} pairs are compatible`, counts)
  expect(counts.compatible).toBeLessThan(0.75 * PAIRS)
  expect(counts.decodedByJava).toBeGreaterThan(0.3 * PAIRS)
})
