/** Changes of ACLs, SCRAM credentials and client quotas between two images. */
import { asBuffer } from '@millrace/base'
import type { MetadataRecord, MetadataRecordOf } from '@millrace/protocol'
import type { PersistentMap } from '../image/persistent-map.ts'
import {
  type AclImage,
  type ClientQuotaImage,
  credentialKey,
  quotaKey,
  type ScramCredentialImage,
  type SecurityImage,
} from '../image/security-image.ts'

type SecurityRecord =
  | AclImage
  | ScramCredentialImage
  | ClientQuotaImage
  | MetadataRecordOf<'RemoveAccessControlEntryRecord' | 'RemoveUserScramCredentialRecord'>

const RECORD_TYPES: Readonly<Record<SecurityRecord['type'], true>> = {
  AccessControlEntryRecord: true,
  RemoveAccessControlEntryRecord: true,
  UserScramCredentialRecord: true,
  RemoveUserScramCredentialRecord: true,
  ClientQuotaRecord: true,
}

/** Whether the record changes an ACL, a user or a quota. Such a record depends on no other kind of record. */
export function isSecurityRecord(record: MetadataRecord): record is SecurityRecord {
  return record.type in RECORD_TYPES
}

export class SecurityDelta {
  readonly #base: SecurityImage
  /** Changed entries by their keys in the image; null for a removed one. */
  readonly acls = new Map<string, AclImage | null>()
  readonly credentials = new Map<string, ScramCredentialImage | null>()
  readonly quotas = new Map<string, ClientQuotaImage | null>()

  constructor(base: SecurityImage) {
    this.#base = base
  }

  get isEmpty(): boolean {
    return this.acls.size + this.credentials.size + this.quotas.size === 0
  }

  replay(record: SecurityRecord): void {
    switch (record.type) {
      case 'AccessControlEntryRecord':
        return void this.acls.set(record.id, record)
      case 'RemoveAccessControlEntryRecord':
        return void this.acls.set(record.id, null)
      case 'UserScramCredentialRecord':
        return void this.credentials.set(credentialKey(record), cloneCredential(record))
      case 'RemoveUserScramCredentialRecord':
        return void this.credentials.set(credentialKey(record), null)
      case 'ClientQuotaRecord':
        return void this.quotas.set(quotaKey(record), record.remove ? null : record)
    }
  }

  apply(): SecurityImage {
    if (this.isEmpty) return this.#base
    const { acls, credentials, quotas } = this.#base
    return {
      acls: applyChanges(acls, this.acls),
      credentials: applyChanges(credentials, this.credentials),
      quotas: applyChanges(quotas, this.quotas),
    }
  }
}

/** Copies the salt and keys, because a decoded record's byte fields point into a buffer that is reused. */
function cloneCredential(record: ScramCredentialImage): ScramCredentialImage {
  const { salt, storedKey, serverKey } = record
  return {
    ...record,
    salt: asBuffer(new Uint8Array(salt)),
    storedKey: asBuffer(new Uint8Array(storedKey)),
    serverKey: asBuffer(new Uint8Array(serverKey)),
  }
}

function applyChanges<V>(base: PersistentMap<V>, changes: ReadonlyMap<string, V | null>): PersistentMap<V> {
  const editor = base.edit()
  for (const [key, value] of changes) {
    if (value === null) editor.delete(key)
    else editor.set(key, value)
  }
  return editor.done()
}
