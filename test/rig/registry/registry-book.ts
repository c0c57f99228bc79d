/**
 * What the clients of a schema registry were told, and the promises that this breaks. The simulator and the test with
 * real processes share it. Times are ticks of a counter, so only their order counts.
 */
import { amountOf, identityOf, type SubjectVersion, type TestSchema } from './test-schemas.ts'

export interface Registration extends SubjectVersion {
  readonly askedAt: number
}

interface Deletion {
  /** Null: the whole subject. */
  readonly version: number | null
  readonly isPermanent: boolean
  /** Infinity while the deletion may still take effect. */
  endedAt: number
}

export const INSISTING_TOPIC = 'orders'
export const INSISTING_SUBJECT = `${INSISTING_TOPIC}-value`

export class RegistryBook {
  readonly counts = {
    registered: 0,
    incompatible: 0,
    deleted: 0,
    read: 0,
    unanswered: 0,
    stored: 0,
    refused: 0,
  }
  /** Each begins with the name of its invariant in brackets. */
  readonly violations: string[] = []
  /** The acknowledged registrations, oldest first. */
  readonly registrations: Registration[] = []
  /** The serial numbers of acknowledged records. */
  readonly records: number[] = []
  readonly #deletions = new Map<string, Set<Deletion>>()
  readonly #schemasById = new Map<number, string>()
  readonly #idsByVersion = new Map<string, number>()
  readonly #onViolation: () => void
  #ticks = 0

  constructor(onViolation: () => void = () => {}) {
    this.#onViolation = onViolation
  }

  tick(): number {
    return ++this.#ticks
  }

  violate(invariant: string, details: string): void {
    this.violations.push(`[${invariant}] ${details}`)
    this.#onViolation()
  }

  onSchema(id: number, schema: TestSchema): void {
    const identity = identityOf(schema)
    const known = this.#schemasById.get(id) ?? identity
    if (known !== identity) this.violate('id-once', `id ${id} is both ${known} and ${identity}`)
    this.#schemasById.set(id, identity)
  }

  onVersion(found: SubjectVersion): void {
    const { id } = found
    this.onSchema(id, found)
    const known = this.#idsByVersion.get(nameOf(found)) ?? id
    // As in Confluent's registry, a deletion for good frees version numbers.
    if (known !== id && !this.#deletionsOf(found.subject).some(({ isPermanent }) => isPermanent))
      this.violate('version-once', `${nameOf(found)} has both the ids ${known} and ${id}`)
    this.#idsByVersion.set(nameOf(found), id)
  }

  onRegistered(registration: Registration): void {
    this.counts.registered++
    this.registrations.push(registration)
    this.onVersion(registration)
  }

  /** @returns a function to call once the outcome is certain */
  beginDeletion(subject: string, version: number | null, isPermanent: boolean): (isDone: boolean) => void {
    const deletion = { version, isPermanent, endedAt: Infinity }
    const deletions = this.#deletions.get(subject) ?? new Set()
    this.#deletions.set(subject, deletions.add(deletion))
    return (isDone) => {
      deletion.endedAt = this.tick()
      if (isDone) this.counts.deleted++
      else deletions.delete(deletion)
    }
  }

  /** Whether no deletion can have hit this version so far. */
  isLive({ subject, version, askedAt }: Registration): boolean {
    return !this.#deletionsOf(subject).some(
      (each) => each.endedAt > askedAt && (each.version ?? version) === version,
    )
  }

  /** Whether the id must still be found, as it is after a soft deletion. */
  keepsId(registration: Registration): boolean {
    const mayErase = ({ isPermanent, endedAt }: Deletion): boolean =>
      isPermanent && endedAt > registration.askedAt
    return this.isLive(registration) || !this.#deletionsOf(registration.subject).some(mayErase)
  }

  /** @param lists each broker's live versions, at rest. @param values the insisting topic's; null if faults may have lost some */
  judgeEnd(lists: readonly (readonly SubjectVersion[])[], values: readonly Buffer[] | null): void {
    const texts = new Set(
      lists.map((list) =>
        list
          .map((each) => `${nameOf(each)}=${each.id}`)
          .toSorted()
          .join(),
      ),
    )
    if (texts.size > 1) this.violate('registries-agree', `brokers have ${[...texts].join(' and ')}`)
    for (const list of lists) this.#judgeVersions(list)
    if (values === null) return
    const good = new Set(lists[0]!.filter(({ subject }) => subject === INSISTING_SUBJECT).map(({ id }) => id))
    for (const id of values.map((value) => value.readInt32BE(1)))
      if (!good.has(id)) this.violate('no-foreign-id', `the topic has a record with id ${id}`)
    const serials = new Set(values.map((value) => value.readInt32BE(5)))
    if (serials.size < values.length) this.violate('record-once', 'the topic has a record twice')
    for (const serial of this.records)
      if (!serials.has(serial)) this.violate('acknowledged-record', `the topic lacks record ${serial}`)
  }

  #judgeVersions(list: readonly SubjectVersion[]): void {
    const live = new Map(list.map((each) => [nameOf(each), each]))
    const ids = new Map(list.map((each) => [identityOf(each), each.id]))
    if (new Set(list.map(({ subject, id }) => `${subject} ${id}`)).size < list.length)
      this.violate('schema-once', 'a subject has one schema in two versions')
    for (const found of list) {
      const { subject, version, id, references = [] } = found
      this.onVersion(found)
      if (ids.get(identityOf(found)) !== id) this.violate('schema-once', `${identityOf(found)} has two ids`)
      for (const target of references)
        if (!live.has(nameOf(target)))
          this.violate('reference-stays', `${nameOf(found)} needs ${nameOf(target)}`)
      const before = live.get(nameOf({ subject, version: version - 1 }))
      const amounts = [before && amountOf(before), amountOf(found)]
      if (amounts.includes('int') && amounts.includes('string'))
        this.violate('versions-compatible', `${nameOf(found)} can't read the version before it`)
    }
    for (const each of this.registrations)
      if (live.get(nameOf(each))?.id !== each.id && this.isLive(each))
        this.violate('schema-stays', `${nameOf(each)} with id ${each.id} is gone`)
  }

  #deletionsOf(subject: string): Deletion[] {
    return [...(this.#deletions.get(subject) ?? [])]
  }
}

function nameOf({ subject, version }: Pick<SubjectVersion, 'subject' | 'version'>): string {
  return `${subject}/${version}`
}
