/** Damages a real file in place, so that a process that has it open sees the damage too. None of these creates a file. */
import {
  closeSync,
  fstatSync,
  ftruncateSync,
  globSync,
  openSync,
  readSync,
  statSync,
  writeSync,
} from 'node:fs'
import { join } from 'node:path'

export const BLOCK_BYTES = 4096

export type FileDamage =
  | { readonly kind: 'flipped-bit'; readonly position: number; readonly bit: number }
  /** Zeroes the aligned 4 KiB around `position`. The file keeps its size. */
  | { readonly kind: 'zeroed-block'; readonly position: number }
  | { readonly kind: 'truncation'; readonly position: number }
  | { readonly kind: 'older-version'; readonly bytes: Uint8Array }

/** @returns false if the file ends at or before the damage's position, and so is unchanged */
export function damageFile(path: string, damage: FileDamage): boolean {
  const descriptor = openSync(path, 'r+')
  try {
    const { size } = fstatSync(descriptor)
    if ('position' in damage && damage.position >= size) return false
    apply(descriptor, size, damage)
    return true
  } finally {
    closeSync(descriptor)
  }
}

function apply(descriptor: number, size: number, damage: FileDamage): void {
  const write = (bytes: Uint8Array, position: number): void =>
    void writeSync(descriptor, bytes, 0, bytes.length, position)
  switch (damage.kind) {
    case 'flipped-bit': {
      const byte = new Uint8Array(1)
      readSync(descriptor, byte, 0, 1, damage.position)
      return write(Uint8Array.of(byte[0]! ^ (1 << damage.bit)), damage.position)
    }
    case 'zeroed-block': {
      const start = damage.position - (damage.position % BLOCK_BYTES)
      return write(new Uint8Array(Math.min(BLOCK_BYTES, size - start)), start)
    }
    case 'truncation':
      return ftruncateSync(descriptor, damage.position)
    case 'older-version':
      write(damage.bytes, 0)
      return ftruncateSync(descriptor, damage.bytes.length)
  }
}

/**
 * Flips a bit in the largest segment of an application's topic. Its place depends on the node, so that three replicas of
 * one log are corrupted in different places.
 * @returns false if there are no records
 */
export function corruptSegment(dataDirectory: string, nodeId: number): boolean {
  const [largest] = globSync('[!_]*-+([0-9])/*.log', { cwd: dataDirectory })
    .map((file) => join(dataDirectory, file))
    .map((path) => ({ path, size: statSync(path).size }))
    .toSorted((a, b) => b.size - a.size)
  if (largest === undefined) return false
  const position = Math.floor((largest.size * (nodeId % 4)) / 4)
  return damageFile(largest.path, { kind: 'flipped-bit', position, bit: 0 })
}
