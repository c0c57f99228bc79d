/**
 * Makes a well-formed request from an API's declaration. Most fields get usual values. Up to two lists get very long, with equal or
 * with different entries, and up to two other fields get an extreme value.
 *
 * Invariant: `host` and `port` always name the fuzzer's own nodes, because nodes dial what they are told.
 */
import type { Rng } from '@millrace/base'
import {
  type Api,
  type ApiName,
  apiOf,
  encodeKafkaRequest,
  encodeNativeRequest,
  type ListenerType,
  ShareSessionEpoch,
} from '@millrace/protocol'
import type { RawWire } from '../../rig/raw-connection.ts'
import { FETCH_BY_NAME_VERSION_MAX, type SessionIds } from './open-session.ts'
import type { RealThings } from './real-things.ts'
import type { ShareSession } from './share-requests.ts'
import { usualValues } from './usual-values.ts'

export interface Aim {
  readonly api: ApiName
  readonly listener: ListenerType
  readonly wire: RawWire
  /** Whether a Fetch usually opens a fetch session or continues one, or a request continues a share session that holds records. */
  readonly session?: 'full' | 'incremental' | 'share'
}

export interface ExtremeRequest {
  readonly version: number
  readonly body: unknown
  readonly frame: Buffer
  /** The version, and what is extreme about it. */
  readonly text: string
}

type Field = Api['request'][number]
type Type = Field['type']
/** Makes a value. `index` is the place in the innermost list with different entries; 0 outside of such lists. */
type Maker = (index: number) => unknown

/** Several are just below the limits of `entry-budget.ts`, where a request costs most. */
const LENGTHS = [0, 30, 1000, 9000, 19_000, 19_000, 26_000, 39_000, 49_000, 49_000, 149_000, 490_000]
/** For each field, over all its repetitions. */
const FIELD_BYTES_MAX = 8_000_000
const INTEGER_BITS: Partial<Record<Type['kind'], number>> = {
  int8: 7,
  int16: 15,
  int32: 31,
  int64: 53,
  clampedInt64: 53,
}

export interface Sessions {
  readonly sessionIds?: SessionIds
  readonly shareSession?: ShareSession
}

type Things = RealThings & Sessions

export function extremeRequest(aim: Aim, things: Things, rng: Rng, entriesMax: number): ExtremeRequest {
  const { served, request } = apiOf(aim.api)
  const version = rng.below(2) === 0 ? served.max : served.min + rng.below(served.max - served.min + 1)
  const plan = new RequestPlan(aim, version, things, rng, entriesMax)
  const body = plan.maker({ kind: 'struct', fields: request }, '', 1, null)(0)
  const encode = aim.wire === 'kafka' ? encodeKafkaRequest : encodeNativeRequest
  const frame = Buffer.concat(
    encode(aim.api, version, { correlationId: 1, clientId: 'fuzzer' }, body as never),
  )
  return { version, body, frame, text: [`v${version}`, ...plan.notes].join(', ') }
}

class RequestPlan {
  readonly notes: string[] = []
  readonly #aim: Aim
  readonly #version: number
  readonly #things: RealThings
  readonly #rng: Rng
  readonly #usual: ReturnType<typeof usualValues>
  /** Paths of the long lists and of the extreme fields. */
  readonly #chosen = new Set<string>()
  #elementsLeft: number

  constructor(aim: Aim, version: number, things: Things, rng: Rng, entriesMax: number) {
    this.#elementsLeft = entriesMax
    this.#aim = aim
    this.#version = version
    this.#things = things
    this.#rng = rng
    const usual = usualValues(aim.api, aim.listener === 'controller', things, rng.fork('usual'))
    const ofSession: Record<string, unknown[]> = {
      '.sessionId': [things.sessionIds?.[version > FETCH_BY_NAME_VERSION_MAX ? 'byId' : 'byName'] ?? 0],
      '.sessionEpoch': [aim.session === 'incremental' ? 1 : 0],
      '.replicaId': [-1],
      '.replicaState.replicaId': [-1],
      ...(things.shareSession && shareSessionValues(things.shareSession)),
    }
    this.#usual = (path) => (aim.session === undefined ? undefined : ofSession[path]) ?? usual(path)
    const places = this.#places({ kind: 'struct', fields: apiOf(aim.api).request }, '')
    for (const isList of [true, false]) {
      const paths = places.filter((place) => place.endsWith('[]') === isList)
      const count = paths.length === 0 ? 0 : this.#pick(isList ? [0, 1, 1, 1, 2] : [0, 1, 1, 2])
      for (let i = 0; i < count; i++) this.#chosen.add(this.#pick(paths))
    }
  }

  /** @param repeats how often the value occurs in the request @param field null for the request itself and for entries of lists */
  maker(type: Type, path: string, repeats: number, field: Field | null): Maker {
    if (type.kind === 'struct') {
      const makers = this.#present(type.fields).map(
        (inner) => [inner.name, this.maker(inner.type, `${path}.${inner.name}`, repeats, inner)] as const,
      )
      return (index) => Object.fromEntries(makers.map(([name, make]) => [name, make(index)]))
    }
    const isNullable =
      field !== null &&
      (this.#aim.wire === 'native' ? field.nullable.min <= field.nullable.max : this.#has(field.nullable))
    if (type.kind === 'array') return this.#list(type.element, path, repeats, isNullable)
    if (path.endsWith('.host')) return () => '127.0.0.1'
    if (path.endsWith('.port')) return () => this.#things.ports.controller
    if (this.#chosen.has(path)) {
      const value = isNullable && this.#rng.below(5) === 0 ? null : this.#extreme(type.kind, repeats)
      this.notes.push(`${path} = ${shown(value)}`)
      return varied(value, type.kind, path)
    }
    const usual = this.#pick(this.#usual(path) ?? [field?.default ?? null])
    return varied(
      usual ?? (isNullable ? null : this.#plain(type.kind)),
      type.kind,
      path,
      this.#rng.below(2) === 0,
    )
  }

  #list(element: Type, path: string, repeats: number, isNullable: boolean): Maker {
    if (!this.#chosen.has(`${path}[]`)) {
      if (this.#usual(`${path}[]`)?.[0] === 0) return () => []
      if (isNullable && this.#rng.below(4) === 0) return () => null
      const isLeftOut = /assignments$|configurationKeys$|Filter$/.test(path) && this.#rng.below(2) === 0
      if (isLeftOut || repeats > this.#elementsLeft) return () => []
      this.#elementsLeft -= repeats
      const make = this.maker(element, path, repeats, null)
      return () => [make(0)]
    }
    // Leave entries for the inner lists, because without them a request acknowledges nothing.
    const room = this.#elementsLeft / (this.#aim.session === 'share' ? 4 : 1)
    const length = Math.min(this.#pick(LENGTHS), Math.floor(room / repeats))
    const isDifferent = this.#rng.below(2) === 0
    this.#elementsLeft -= repeats * length
    this.notes.push(`${path} has ${length} ${isDifferent ? 'different' : 'equal'}`)
    const make = this.maker(element, path, Math.max(1, repeats * length), null)
    return () =>
      isDifferent ? Array.from({ length }, (_, index) => make(index)) : Array.from({ length }).fill(make(0))
  }

  #extreme(kind: Type['kind'], repeats: number): unknown {
    const bits = INTEGER_BITS[kind]
    if (bits !== undefined) {
      const max = 2 ** bits - 1
      return this.#pick([
        -max,
        -2,
        -1,
        0,
        1,
        2,
        3,
        Math.min(max, 5000),
        Math.min(max, 1_000_000),
        max - 1,
        max,
      ])
    }
    const sized = (sizes: number[]): number =>
      Math.min(this.#pick(sizes), Math.floor(FIELD_BYTES_MAX / repeats))
    if (kind === 'string') {
      // On both wires strings end at 32,767 bytes, and `varied` adds a few.
      const size = sized([0, 0, 240, 4000, 32_750, 32_750])
      const piece = this.#pick(['x', 'x', '9', ',', '0:1,', '\0', '€'])
      return this.#rng.below(8) === 0
        ? '__consumer_offsets'
        : piece.repeat(Math.floor(size / Buffer.byteLength(piece)))
    }
    if (kind === 'bytes' || kind === 'records')
      return Buffer.alloc(
        sized([0, 1000, 1_000_000, 5_000_000]),
        this.#pick<number | Uint8Array>([0, 0xff, this.#things.batch]),
      )
    return kind === 'bool' ? true : this.#plain(kind)
  }

  #plain(kind: Type['kind']): unknown {
    if (kind === 'uuid') return 'AAAAAAAAAAAAAAAAAAAAAQ'
    if (kind === 'bytes' || kind === 'records') return Buffer.alloc(0)
    return kind === 'string' ? '' : 0
  }

  /** The paths of all lists, which end in `[]`, and of all other values. */
  #places(type: Type, path: string): string[] {
    if (type.kind === 'array') return [`${path}[]`, ...this.#places(type.element, path)]
    if (type.kind !== 'struct') return [path]
    return this.#present(type.fields).flatMap((field) => this.#places(field.type, `${path}.${field.name}`))
  }

  #present(fields: readonly Field[]): readonly Field[] {
    return this.#aim.wire === 'native' ? fields : fields.filter(({ versions }) => this.#has(versions))
  }

  #has({ min, max }: Field['versions']): boolean {
    return min <= this.#version && this.#version <= max
  }

  #pick<T>(values: readonly T[]): T {
    return values[this.#rng.below(values.length)]!
  }
}

function shareSessionValues({
  groupId,
  memberId,
  epoch,
  firstOffset,
}: ShareSession): Record<string, unknown[]> {
  const batches = '.topics.partitions.acknowledgementBatches'
  return {
    '.groupId': [groupId],
    '.memberId': [memberId],
    '.shareSessionEpoch': [epoch, epoch, epoch, ShareSessionEpoch.CLOSE],
    [`${batches}[]`]: [1],
    [`${batches}.firstOffset`]: [firstOffset],
    [`${batches}.lastOffset`]: [firstOffset],
  }
}

/** In a list of different entries, names and ids count up from the first one's. Ranges of offsets ascend, with gaps. */
function varied(value: unknown, kind: Type['kind'], path: string, mayDiffer = true): Maker {
  if (typeof value === 'string' && kind === 'string' && (mayDiffer || /(name|Id|topic|s)$/i.test(path)))
    return (index) => (index === 0 ? value : `${value}${index.toString(36)}`)
  if (
    typeof value === 'number' &&
    kind === 'int32' &&
    /(index|partition|Id|s)$/i.test(path) &&
    !/(Ms|Bytes|numPartitions)$/.test(path)
  )
    return (index) => (value + index) | 0
  if (typeof value === 'number' && /Batches\.(first|last)Offset$/.test(path))
    return (index) => Math.min(value + 2 * index, Number.MAX_SAFE_INTEGER)
  return () => value
}

function shown(value: unknown): string {
  if (value instanceof Uint8Array) return `${value.length} bytes`
  return typeof value === 'string' && value.length > 20
    ? `${JSON.stringify(value.slice(0, 4))}… of ${value.length}`
    : JSON.stringify(value)
}
