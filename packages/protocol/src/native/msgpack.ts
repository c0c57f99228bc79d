/**
 * Loads msgpackr in its build without `new Function`. That build has no native addon, which would take twice as long to
 * load as the rest and gains nothing for our messages. Published packages defer the import to the first native frame
 * (see scripts/bundling), because it is a third of this package's import time.
 */
import msgpackr from '../../vendor/msgpackr.cjs'

interface Msgpack {
  readonly packr: { pack(value: unknown, reserved?: number): Buffer }
  readonly unpackr: {
    unpack(bytes: Uint8Array, range?: { readonly start: number; readonly end: number }): unknown
  }
  /** Asks `pack` for room in front of what it packs. */
  readonly RESERVE_START_SPACE: number
}

let loaded: Msgpack | null = null

export function msgpack(): Msgpack {
  if (loaded !== null) return loaded
  const { Packr, Unpackr, RESERVE_START_SPACE } = msgpackr
  loaded = {
    packr: new Packr({ useRecords: false }),
    unpackr: new Unpackr({ useRecords: false }),
    RESERVE_START_SPACE,
  }
  return loaded
}
