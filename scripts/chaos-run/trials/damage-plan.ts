/** Chooses the damage of each trial from the files that are there. The kind of file with the fewest trials comes next. */
import { dirname, join } from 'node:path'
import type { Rng } from '@millrace/base'
import { BLOCK_BYTES, type FileDamage } from '../../../test/rig/file-damage.ts'
import { oneOf } from '../schedule.ts'
import { batchesIn, contentOf, type DataFile, listFiles } from './data-files.ts'

export interface PlannedDamage extends DataFile {
  /** The data directory. */
  readonly data: string
  /** A file that is always empty has its meaning in its name, so it can only get lost. */
  readonly damage: FileDamage | { readonly kind: 'removal' }
}

const DAMAGES = ['flipped-bit', 'zeroed-block', 'truncation', 'older-version'] as const
/** Segments hold the records, so they get this many times the trials of other kinds. */
const SEGMENT_WEIGHT = 3
const REMEMBERED_BYTES_MAX = 2 ** 21
const VERSIONS_MAX = 4
const ATTEMPTS_MAX = 200

export class DamagePlan {
  /** Every kind of file that was seen. */
  readonly kinds = new Set<string>()
  readonly #filters: readonly string[]
  readonly #counts = new Map<string, number>()
  /** By path, oldest first. */
  #versions = new Map<string, readonly Buffer[]>()

  constructor(filters: readonly string[]) {
    this.#filters = filters
  }

  /** Keeps the files' contents, to put them back later. */
  remember(dataDirectories: readonly string[]): void {
    const versions = new Map([...this.#versions].filter(([path]) => dataDirectories.includes(dirname(path))))
    for (const data of dataDirectories)
      for (const { file, kind, size } of listFiles(data)) {
        this.kinds.add(kind)
        const bytes = size > REMEMBERED_BYTES_MAX ? null : contentOf(data, file)
        if (bytes === null) continue
        const older = (this.#versions.get(join(data, file)) ?? []).filter((each) => !each.equals(bytes))
        versions.set(join(data, file), [...older, bytes].slice(-VERSIONS_MAX))
      }
    this.#versions = versions
  }

  /** @returns nothing if no file matches the filters */
  forOneNode(rng: Rng, data: string): PlannedDamage[] {
    const files = this.#nextKind(rng, this.#candidates(data), 'one')
    if (files.length === 0) return []
    // Each kind of file gets the four kinds of damage in turn.
    const { kind } = files[0]!
    const turn = this.#counts.get(`one ${kind}`)! + kind.length
    return [this.#draw(rng, data, files, DAMAGES[turn % DAMAGES.length]!)]
  }

  /** Damages a segment of each replica of one log, so that every batch keeps two intact copies. */
  forAllReplicas(rng: Rng, dataDirectories: readonly string[]): PlannedDamage[] {
    const segments = dataDirectories.map((data) => this.#candidates(data).filter(isSegment))
    const ofKind = this.#nextKind(rng, segments[0]!, 'all')
    if (ofKind.length === 0) return []
    const log = dirname(oneOf(rng, ofKind).file)
    const replicas = segments.map((files) => files.filter(({ file }) => dirname(file) === log))
    if (replicas.some(({ length }) => length === 0)) return []
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const planned = dataDirectories.map((data, at) =>
        this.#draw(rng, data, replicas[at]!, oneOf(rng, DAMAGES)),
      )
      const ranges = planned.map((one, at) => offsetsOf(one, one.file === replicas[at]!.at(-1)!.file))
      ranges.sort((a, b) => a.first - b.first)
      if (ranges.every(({ first }, at) => at === 0 || first > ranges[at - 1]!.last)) return planned
    }
    return []
  }

  #candidates(data: string): DataFile[] {
    return listFiles(data)
      .filter(({ file, size }) => size > 0 || !/\/\d{20}|\.tmp$/.test(file))
      .filter(({ kind }) => this.#filters.some((filter) => kind.includes(filter)))
  }

  /** @returns the files of the kind that is due, and counts a trial for it */
  #nextKind(rng: Rng, files: readonly DataFile[], series: 'one' | 'all'): DataFile[] {
    if (files.length === 0) return []
    const countOf = ({ kind }: DataFile): number => this.#counts.get(`${series} ${kind}`) ?? 0
    const roundOf = (file: DataFile): number =>
      Math.floor(countOf(file) / (isSegment(file) && series === 'one' ? SEGMENT_WEIGHT : 1))
    const least = Math.min(...files.map(roundOf))
    const due = oneOf(
      rng,
      files.filter((file) => roundOf(file) === least),
    )
    this.#counts.set(`${series} ${due.kind}`, countOf(due) + 1)
    return files.filter(({ kind }) => kind === due.kind)
  }

  #draw(rng: Rng, data: string, files: readonly DataFile[], kind: FileDamage['kind']): PlannedDamage {
    if (kind === 'older-version') {
      const choices = files.flatMap((file) =>
        this.#olderVersions(data, file, files).map((bytes) => ({ ...file, data, damage: { kind, bytes } })),
      )
      return choices.length > 0 ? oneOf(rng, choices) : this.#draw(rng, data, files, 'flipped-bit')
    }
    // A start reads mostly the newest file of a kind.
    const any = oneOf(rng, files)
    const file = oneOf(rng, [any, files.findLast((other) => dirname(other.file) === dirname(any.file))!])
    if (file.size === 0) return { ...file, data, damage: { kind: 'removal' } }
    const position = rng.below(file.size)
    return {
      ...file,
      data,
      damage: kind === 'flipped-bit' ? { kind, position, bit: rng.below(8) } : { kind, position },
    }
  }

  /** A snapshot never changes, so its older version is the one before it. */
  #olderVersions(data: string, { file }: DataFile, ofKind: readonly DataFile[]): Buffer[] {
    const source = /\d\.(snapshot|checkpoint)$/.test(file)
      ? ofKind.findLast((other) => dirname(other.file) === dirname(file) && other.file < file)?.file
      : file
    const now = contentOf(data, file)
    if (source === undefined || now === null) return []
    return (this.#versions.get(join(data, source)) ?? []).filter((bytes) => !bytes.equals(now))
  }
}

export function isSegment({ file }: DataFile): boolean {
  return file.endsWith('.log')
}

/** The offsets of the batches that the damage may touch. An active segment may grow before it is damaged. */
function offsetsOf(
  { data, file, damage }: PlannedDamage,
  isActive: boolean,
): { first: number; last: number } {
  const bytes = contentOf(data, file) ?? Buffer.alloc(0)
  let [from, to] = ['position' in damage ? damage.position : 0, Infinity]
  if (damage.kind === 'older-version') from = bytes.findIndex((byte, at) => byte !== damage.bytes[at])
  if (damage.kind === 'flipped-bit') to = from + 1
  if (damage.kind === 'zeroed-block') {
    from -= from % BLOCK_BYTES
    to = from + BLOCK_BYTES
  }
  const hit = [...batchesIn(bytes)].filter(({ position, end }) => end > from && position < to)
  const last = isActive && to > bytes.length ? undefined : hit.at(-1)?.lastOffset
  return { first: hit[0]?.baseOffset ?? 0, last: last ?? Infinity }
}
