/**
 * A pin keeps a backup's objects from garbage collection. It is the object `OWNER/pins/STORE-NUMBER-REASON-TIME-RANDOM.pin`, where
 * OWNER is the store that needs the backup `STORE/NUMBER`. So deleting a discarded cluster's directory also removes its pins.
 * A pin contains a copy of the checkpoint, because a deletion of the original may already be under way.
 * All functions throw `ObjectStoreError`.
 */
import { type Entropy, type ObjectStore, randomUuid, type Uuid } from '@millrace/base'
import { decodeEnvelope, encodeEnvelope, isLostObjectError } from '@millrace/tiering'
import type { Pin, PinReason } from '../core/roots.ts'
import { type Checkpoint, decodeImage, encodeImage, listAllKeys } from './checkpoint.ts'

const STORE_ID = /^[\w-]{22}$/
const PIN_KEY = /^([\w-]{22})\/pins\/([\w-]{22})-(\d+)-(user|cluster|topic)-(\d+)-[\w-]{22}\.pin$/

/**
 * Once this returns, the backup's objects are safe. Garbage collection deletes a checkpoint first, and its objects only after
 * listing the pins again. So either it sees the pin, or this function finds the checkpoint missing and throws.
 */
export async function pinBackup(
  store: ObjectStore,
  { image, ...fields }: Checkpoint,
  { ownerId, reason, atMs }: Pick<Pin, 'ownerId' | 'reason' | 'atMs'>,
  entropy: Entropy,
): Promise<Pin> {
  const { storeId, number } = fields.name
  const key = `${ownerId}/pins/${storeId}-${number}-${reason}-${Math.floor(atMs)}-${randomUuid(entropy)}.pin`
  await store.put(key, [encodeEnvelope(key, fields, encodeImage(image))])
  try {
    await store.get(fields.name.key, { position: 0, length: 1 })
  } catch (error) {
    // The backup's objects may be gone, and garbage collection deletes little while a pin has an unreadable manifest.
    if (isLostObjectError(error)) await store.delete([key])
    throw error
  }
  return parsePinKey(key)!
}

export async function listStoreIds(store: ObjectStore): Promise<Uuid[]> {
  return (await store.folders('')).filter((name) => STORE_ID.test(name)) as Uuid[]
}

/** Lists the pins that these stores own; by default, all pins in the bucket. */
export async function listPins(store: ObjectStore, ownerIds?: readonly string[]): Promise<Pin[]> {
  const pins: Pin[] = []
  for (const ownerId of ownerIds ?? (await listStoreIds(store)))
    for await (const keys of listAllKeys(store, `${ownerId}/pins/`))
      pins.push(...keys.flatMap((key) => parsePinKey(key) ?? []))
  return pins
}

export async function readPinnedBackup(store: ObjectStore, { key }: Pin): Promise<Checkpoint> {
  const { fields, payload } = decodeEnvelope<Omit<Checkpoint, 'image'>>(key, await store.get(key))
  return { ...fields, image: decodeImage(key, payload) }
}

function parsePinKey(key: string): Pin | null {
  const [, ownerId, storeId, number, reason, atMs] = PIN_KEY.exec(key) ?? []
  if (ownerId === undefined) return null
  return {
    key,
    ownerId: ownerId as Uuid,
    backupId: `${storeId}/${number}`,
    reason: reason as PinReason,
    atMs: Number(atMs),
  }
}
