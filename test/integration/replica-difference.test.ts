/** The corruption trials pass when this comparison finds nothing, so it must find every damage. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { RecordBatchBuilder } from '@millrace/record'
import { replicaDifference } from '../../scripts/chaos-run/trials/replica-difference.ts'
import { damageFile, type FileDamage } from '../rig/file-damage.ts'

const SEGMENT = '00000000000000000000.log'
const parent = mkdtempSync(join(tmpdir(), 'millrace-replicas-'))
afterAll(() => rmSync(parent, { recursive: true }))

function segmentOf(values: readonly string[]): Buffer {
  const batches = values.map((value, offset) => {
    const builder = new RecordBatchBuilder({ maxBytes: 1000 })
    builder.tryAppend(1000, 'key', value)
    const batch = Buffer.from(builder.build({}))
    batch.writeBigInt64BE(BigInt(offset))
    return batch
  })
  return Buffer.concat(batches)
}

it.each(['plain', 'compacted', 'metadata'] as const)(
  'any damage makes a replica of a %s log differ',
  (kind) => {
    const bytes = segmentOf(['a', 'b'])
    const directories = ['1', '2', '3'].map((node) => join(parent, kind, node))
    for (const directory of directories) {
      mkdirSync(directory, { recursive: true })
      writeFileSync(join(directory, SEGMENT), bytes)
    }
    const log = { directories, kind, endOffset: 2 }
    expect(replicaDifference(log)).toBeNull()
    const path = join(directories[1]!, SEGMENT)
    const damages: FileDamage[] = [
      { kind: 'zeroed-block', position: 0 },
      { kind: 'older-version', bytes: segmentOf(['a', 'c']) },
    ]
    for (const position of bytes.keys())
      damages.push({ kind: 'flipped-bit', position, bit: position % 8 }, { kind: 'truncation', position })
    for (const damage of damages) {
      writeFileSync(path, bytes)
      damageFile(path, damage)
      expect(replicaDifference(log), JSON.stringify(damage)).toContain(directories[1])
    }
  },
)
