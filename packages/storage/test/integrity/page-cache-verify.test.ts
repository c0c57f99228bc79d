/** The addon and the simulator verify batches alike, so that the simulator's results hold for real brokers. */
import { mkdtempSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { seededRng } from '@millrace/base'
import { nodeDisk } from '@millrace/base/node'
import { describe, expect, it, onTestFinished } from 'vitest'
import { batch, simDisk } from '../rig.ts'

const FIRST_OFFSET = 2 ** 33 - 3
const EPOCH = 5

function segmentOf(valueSizes) {
  const boundaries = [{ position: 0, offset: FIRST_OFFSET }]
  const batches = valueSizes.map((valueBytes) => {
    const [bytes, { position, offset }] = [batch({ valueBytes, records: 2 }), boundaries.at(-1)]
    bytes.writeBigInt64BE(BigInt(offset))
    bytes.writeInt32BE(EPOCH, 12)
    boundaries.push({ position: position + bytes.length, offset: offset + 2 })
    return bytes
  })
  return { bytes: Buffer.concat(batches), boundaries }
}

function temporaryPath() {
  const directory = mkdtempSync(`${tmpdir()}/millrace-verify-`)
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return `${directory}/segment`
}

function requestOf(bytes, changes) {
  const from = { position: 0, offset: FIRST_OFFSET }
  const limits = { endPosition: bytes.length, rangeBytes: 1, rangesMax: 16 }
  return { from, leaderEpoch: EPOCH, isCached: true, ...limits, ...changes }
}

function verify(disk, path, bytes, changes = {}) {
  const file = disk.open(path, 'create')
  disk.truncate(file, 0)
  disk.pwritev(file, [bytes], 0)
  return new Promise((resolve) => {
    disk.pages.verify(file, requestOf(bytes, changes), resolve)
    disk.close(file)
    disk.settle?.()
  })
}

const real = nodeDisk()

for (const [name, disk, newPath] of [
  ['the simulator', simDisk(), () => '/data/segment'],
  ['the addon', real, temporaryPath],
])
  describe.runIf(disk.pages !== undefined)(name, () => {
    it('puts as many batches into a range as fit, but at least one', async () => {
      const path = newPath()
      const { bytes, boundaries } = segmentOf([10, 10, 10, 200_000, 10, 70_000, 10, 10])
      const rangeBytes = boundaries[2].position
      const ends = [2, 3, 4, 5, 6, 8].map((index) => boundaries[index])
      expect(await verify(disk, path, bytes, { rangeBytes })).toEqual(ends)
      expect(await verify(disk, path, bytes, { rangeBytes, rangesMax: 3 })).toEqual(ends.slice(0, 3))
      const from = boundaries[3]
      expect(await verify(disk, path, bytes, { rangeBytes, from, isCached: false })).toEqual(ends.slice(2))
    })

    it('stops before a batch with any wrong bit in its header, or at the end of its records', async () => {
      const path = newPath()
      const { bytes, boundaries } = segmentOf([10, 30, 10])
      for (let at = boundaries[1].position; at < boundaries[2].position; at++)
        for (const bit of [1, 128]) {
          const flipped = Buffer.from(bytes)
          flipped[at] ^= bit
          expect(await verify(disk, path, flipped), `byte ${at}`).toEqual([boundaries[1]])
        }
    })

    it('stops before a batch that ends after the limit or the file', async () => {
      const path = newPath()
      const { bytes, boundaries } = segmentOf([10, 100_000])
      const endPosition = bytes.length
      expect(await verify(disk, path, bytes, { endPosition: endPosition - 1 })).toEqual([boundaries[1]])
      for (const size of [boundaries[1].position, boundaries[1].position + 60, bytes.length - 1])
        expect(await verify(disk, path, bytes.subarray(0, size), { endPosition })).toEqual([boundaries[1]])
    })

    it('finds a wrong bit wherever batches lie in the file', async () => {
      const [path, rng] = [newPath(), seededRng(1)]
      for (let round = 0; round < 30; round++) {
        const sizes = Array.from({ length: 400 }, () => rng.below(rng.below(100) === 0 ? 100_000 : 400))
        const { bytes, boundaries } = segmentOf(sizes)
        const at = rng.below(bytes.length)
        bytes[at] ^= 1 << rng.below(8)
        const intact = boundaries.slice(1).filter(({ position }) => position <= at)
        expect(await verify(disk, path, bytes, { rangeBytes: 2 ** 30 })).toEqual(intact.slice(-1))
      }
    })
  })

it.runIf(real.pages !== undefined)(
  'a file has a new version even if its writer restores its times',
  async () => {
    const path = temporaryPath()
    writeFileSync(path, 'old')
    const file = real.open(path, 'read')
    onTestFinished(() => real.close(file))
    const [version, { atime, mtime }] = [real.pages.versionOf(file), statSync(path)]
    expect(real.pages.versionOf(file)).toBe(version)
    // The kernel's clock for files may move in steps of milliseconds.
    await expect
      .poll(() => {
        writeFileSync(path, 'new')
        utimesSync(path, atime, mtime)
        return real.pages.versionOf(file)
      })
      .not.toBe(version)
  },
)
