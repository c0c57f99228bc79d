import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { CompressionCodecs, CompressionTypes } from '../src/index.ts'

test("a program can use a codec by itself, and gets an error for bytes that it can't read", async () => {
  const codec = CompressionCodecs[CompressionTypes.GZIP]()
  expect(String(Buffer.from(await codec.decompress(gzipSync('tea'))))).toBe('tea')
  await expect(codec.decompress(Buffer.from('tea'))).rejects.toMatchObject({ retriable: false })
})
