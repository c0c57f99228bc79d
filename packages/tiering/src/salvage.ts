/** Reads what is left of a partition's objects, after an operator has accepted their loss. */
import type { Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import type { Catalog } from './catalog.ts'
import { isLost } from './sealed.ts'

/** The records from the last block up to `endOffset` are lost. */
export interface Loss {
  readonly endOffset: Offset
  readonly reason: string
}

/** Bytes may be damaged only on their way. */
const TRIES = 3

/** Yields each block, or a loss in its place. @throws ObjectStoreError if the bucket fails */
export async function* salvage(catalog: Catalog, head: RemoteHead): AsyncGenerator<Buffer | Loss> {
  const objects = await orLoss(head.endOffset, () => Array.fromAsync(catalog.objects(head)))
  if ('reason' in objects) return yield objects
  for (const object of objects) {
    const blocks = await orLoss(object.endOffset, () => catalog.blocksOf(object))
    if ('reason' in blocks) yield blocks
    else {
      for (const block of blocks)
        if (block.endOffset > head.startOffset)
          yield await orLoss(block.endOffset, () => catalog.download(block))
    }
  }
}

async function orLoss<Value>(endOffset: Offset, read: () => Promise<Value>): Promise<Value | Loss> {
  for (let tries = 1; ; tries++) {
    try {
      return await read()
    } catch (error) {
      if (!isLost(error)) throw error
      if (tries === TRIES) return { endOffset, reason: error.message }
    }
  }
}
