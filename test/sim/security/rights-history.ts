/**
 * Every version of the users, ACLs and quotas that was ever committed, and how old a version each broker may still use.
 *
 * A broker's answer must fit one version between its floor at the time of the question and the newest one. The floor
 * never falls. It rises to the version that was committed when the broker's process started, and to the oldest version
 * that explains an answer. So a broker that has shown one change must obey all earlier ones.
 *
 * Owns: the versions, replayed from the records without the product's image. Must not know: requests.
 */
import { assert } from '@millrace/base'
import type { MetadataRecord } from '@millrace/metadata'
import type { MetadataQuorum } from '@millrace/metadata-log'
import { FOUNDER } from './accounts.ts'

type StoredAcl = Extract<MetadataRecord, { readonly type: 'AccessControlEntryRecord' }>

export interface Rights {
  /** The salt of each user's SCRAM-SHA-256 credential. */
  readonly users: ReadonlyMap<string, string>
  readonly acls: ReadonlyMap<string, StoredAcl>
  /** The one quota that each user may have. */
  readonly quotas: ReadonlyMap<string, number>
}

const SCRAM_SHA_256 = 1

export class RightsHistory {
  /** Called when a version is committed. */
  onVersion: () => void = () => {}
  readonly #violate: (invariant: string, details: string) => void
  readonly #versions: Rights[] = [{ users: new Map(), acls: new Map(), quotas: new Map() }]
  /** By each end offset that a node has published. */
  readonly #versionAt = new Map<number, number>([[0, 0]])
  readonly #floors = new Map<number, number>()
  #hasHadFounder = false

  constructor(violate: (invariant: string, details: string) => void) {
    this.#violate = violate
  }

  get newest(): number {
    return this.#versions.length - 1
  }

  at(version: number): Rights {
    return this.#versions[version]!
  }

  floorOf(broker: number): number {
    return this.#floors.get(broker) ?? 0
  }

  raise(broker: number, version: number): void {
    this.#floors.set(broker, Math.max(version, this.floorOf(broker)))
  }

  /** @returns the oldest version from `floor` on that fits; null if none does */
  find(floor: number, fits: (rights: Rights) => boolean): number | null {
    for (let version = floor; version <= this.newest; version++) if (fits(this.at(version))) return version
    return null
  }

  /** Call when a node's process has opened its metadata log. */
  follow(node: number, quorum: MetadataQuorum): void {
    this.raise(node, this.newest)
    let from: number = quorum.current().endOffset
    quorum.subscribe(({ records, endOffset }) => {
      // The end of a snapshot is always known, so the records are those of the log.
      if (!this.#versionAt.has(endOffset)) this.#versionAt.set(endOffset, this.#replay(from, records))
      from = endOffset
    })
  }

  /** @returns the version after the records, which may begin with known ones */
  #replay(from: number, records: readonly MetadataRecord[]): number {
    let version = this.#versionAt.get(from)
    assert(version !== undefined, `no node has published offset ${from}`)
    for (const record of records) {
      const next = changed(this.at(version), record)
      if (next === null || ++version <= this.newest) continue
      this.#checkFounder(next)
      this.#versions.push(next)
      this.onVersion()
    }
    return version
  }

  #checkFounder({ users }: Rights): void {
    const salt = users.get(FOUNDER)
    if (salt === undefined || salt === this.at(this.newest).users.get(FOUNDER)) return
    if (this.#hasHadFounder) this.#violate('first-user-once', `${FOUNDER} is stored a second time`)
    this.#hasHadFounder = true
  }
}

/** @returns null if the record is about something else */
function changed(rights: Rights, record: MetadataRecord): Rights | null {
  switch (record.type) {
    case 'AccessControlEntryRecord':
      return { ...rights, acls: put(rights.acls, record.id, record) }
    case 'RemoveAccessControlEntryRecord':
      return { ...rights, acls: put(rights.acls, record.id, null) }
    case 'UserScramCredentialRecord':
    case 'RemoveUserScramCredentialRecord': {
      const salt = 'salt' in record ? Buffer.from(record.salt).toString('hex') : null
      return record.mechanism === SCRAM_SHA_256
        ? { ...rights, users: put(rights.users, record.name, salt) }
        : null
    }
    case 'ClientQuotaRecord': {
      const value = record.remove ? null : record.value
      return { ...rights, quotas: put(rights.quotas, record.entity[0]!.entityName!, value) }
    }
    default:
      return null
  }
}

function put<T>(map: ReadonlyMap<string, T>, key: string, value: T | null): Map<string, T> {
  const copy = new Map(map)
  if (value === null) copy.delete(key)
  else copy.set(key, value)
  return copy
}
