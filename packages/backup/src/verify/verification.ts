/**
 * Checks that the objects of remote logs exist, and downloads them to verify their checksums. `backup verify`, the background
 * verification, and the check before each backup differ only in the objects that they select.
 */
import { mapConcurrent, type ObjectStore, ObjectStoreError, type Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { checkBatch, RecordBatchView } from '@millrace/record'
import {
  Catalog,
  corruptObjectError,
  isLostObjectError,
  type ObjectEntry,
  retryIfObjectLost,
} from '@millrace/tiering'
import { type Checkpoint, listAllKeys } from '../store/checkpoint.ts'

export interface TopicVerificationResult {
  readonly name: string
  readonly partitions: number
  objects: number
  bytes: number
  /** Each message names the partition and the object. */
  readonly problems: string[]
}

/** A data object, a manifest or a manifest page that is missing, corrupt or archived. */
export interface Loss {
  readonly key: string
  /** The records below this offset don't depend on the object. */
  readonly offset: Offset
  readonly error: ObjectStoreError
}

export interface VerificationScope {
  /** An earlier head of the partition that was checked. Objects that it lacks are new; without it, all are. */
  readonly base?: RemoteHead | undefined
  /** Whether the objects that are not new are checked, too. */
  readonly includesOld?: boolean
  /** Objects that end at or below this offset are skipped. */
  readonly from?: number
  /** Whether to download the object. Otherwise only its existence is checked. */
  shouldRead(object: ObjectEntry, isNew: boolean): boolean
  /** Awaited before each download. */
  admit?(object: ObjectEntry): Promise<void>
  /** Called with the key that was being checked, before the check fails. */
  onFailure?(key: string): void
}

/** `object` is undefined if the list of objects can't be read, which ends the check. */
export type Finding =
  | { readonly object: ObjectEntry; readonly loss: null }
  | { readonly object: ObjectEntry | undefined; readonly loss: Loss }

const CACHE_BYTES = 8 * 2 ** 20
const PARTITIONS_AT_ONCE = 8
/** S3 charges as much for one listing as for twelve reads, so a few objects are requested directly. */
const LOOK_UPS_BEFORE_LISTING = 4

/** Reads a whole backup. @throws ObjectStoreError if the bucket can't be used at all */
export async function verifyBackup(
  store: ObjectStore,
  { image }: Checkpoint,
  onProgress: (bytes: number) => void = () => {},
): Promise<{ readonly topics: TopicVerificationResult[] }> {
  const topics: TopicVerificationResult[] = []
  const checks: (readonly [TopicVerificationResult, number, RemoteHead])[] = []
  for (const { name, partitions } of image.topics.values()) {
    const topic = { name, partitions: partitions.length, objects: 0, bytes: 0, problems: [] }
    topics.push(topic)
    for (const [index, { head }] of partitions.entries())
      if (head !== undefined) checks.push([topic, index, head])
  }
  await mapConcurrent(checks, PARTITIONS_AT_ONCE, async ([topic, index, head]) => {
    for await (const { object, loss } of verifyRemoteLog(store, head, { shouldRead: () => true })) {
      if (loss === null) {
        topic.objects++
        topic.bytes += object.bytes
        onProgress(object.bytes)
        continue
      }
      const where =
        object === undefined
          ? `it may list records up to offset ${head.endOffset}`
          : `its records end before offset ${object.endOffset}`
      topic.problems.push(`${topic.name}-${index}: ${loss.error.message} (${where})`)
    }
  })
  return { topics: topics.sort((a, b) => (a.name < b.name ? -1 : 1)) }
}

/**
 * Yields a finding for each data object in the scope, in order. It shares no cache, because a cached manifest would hide its loss.
 * @throws ObjectStoreError, except for lost objects
 */
export async function* verifyRemoteLog(
  store: ObjectStore,
  head: RemoteHead,
  scope: VerificationScope,
): AsyncGenerator<Finding> {
  const { base, includesOld = false } = scope
  if (head.manifestKey === '' || (head.manifestKey === base?.manifestKey && !includesOld)) return
  const catalog = new Catalog(store, CACHE_BYTES)
  const existence = new ExistenceCheck(catalog)
  const from = Math.max(head.startOffset, scope.from ?? 0) as Offset
  const lossOf = (key: string, offset: number, error: unknown): Loss => {
    if (!isLostObjectError(error)) throw error
    return { key, offset: Math.max(offset, head.startOffset) as Offset, error }
  }
  let listKey = head.manifestKey
  let objectKey: string | undefined
  let offset = from
  try {
    const { pages, objects } = await retryIfObjectLost(() => catalog.readManifest(head))
    const old = await findOldKeys(catalog, head, base)
    // The manifest's own objects come last, like one more page.
    for (const page of [...pages.filter(({ endOffset }) => endOffset > from), null]) {
      const isOldPage = page !== null && old.has(page.key)
      if (isOldPage && !includesOld) {
        offset = page.endOffset
        continue
      }
      listKey = page?.key ?? head.manifestKey
      for (const object of page === null ? objects : await retryIfObjectLost(() => catalog.readPage(page))) {
        if (object.endOffset <= from) continue
        if (object.startOffset > offset) throw missingOffsetError(head, offset)
        offset = object.endOffset
        const isNew = !isOldPage && !old.has(object.key)
        if (!isNew && !includesOld) continue
        const check = scope.shouldRead(object, isNew)
          ? readBack(catalog, object, scope)
          : existence.require(object)
        objectKey = object.key
        yield await check.then(
          () => ({ object, loss: null }),
          (error: unknown) => ({ object, loss: lossOf(object.key, object.startOffset, error) }),
        )
        objectKey = undefined
      }
    }
    if (offset < head.endOffset) throw missingOffsetError(head, offset)
  } catch (error) {
    if (!isLostObjectError(error)) scope.onFailure?.(objectKey ?? listKey)
    yield { object: undefined, loss: lossOf(listKey, listKey === head.manifestKey ? 0 : offset, error) }
  }
}

/** @param onChecked called for each intact object before the first loss. @throws ObjectStoreError */
export async function findFirstLoss(
  store: ObjectStore,
  head: RemoteHead,
  scope: VerificationScope,
  onChecked: (object: ObjectEntry) => void = () => {},
): Promise<Loss | null> {
  for await (const { object, loss } of verifyRemoteLog(store, head, scope)) {
    if (loss !== null) return loss
    onChecked(object)
  }
  return null
}

/** The keys of the pages and objects of `base`. Pages that `head` has too are not read. */
async function findOldKeys(
  catalog: Catalog,
  head: RemoteHead,
  base: RemoteHead | undefined,
): Promise<Set<string>> {
  const keys = new Set<string>()
  if (base === undefined) return keys
  const shared = new Set((await catalog.readManifest(head)).pages.map(({ key }) => key))
  try {
    const { pages, objects } = await catalog.readManifest(base)
    for (const { key } of [...pages, ...objects]) keys.add(key)
    for (const page of pages)
      if (!shared.has(page.key) && page.endOffset > head.startOffset)
        for (const { key } of await catalog.readPage(page)) keys.add(key)
  } catch (error) {
    // The earlier manifest may be deleted, or unreadable for good. The objects that are not known then count as new.
    if (!(error instanceof ObjectStoreError) || error.failure === 'unavailable') throw error
  }
  return keys
}

function missingOffsetError({ manifestKey }: RemoteHead, offset: number): ObjectStoreError {
  return corruptObjectError(manifestKey, `it lists no object for offset ${offset}`)
}

/** Finds objects by listing their directories. A listing may be stale, so an unlisted object is then requested directly. */
class ExistenceCheck {
  readonly #catalog: Catalog
  readonly #keysByPrefix = new Map<string, Set<string>>()
  #lookUps = 0

  constructor(catalog: Catalog) {
    this.#catalog = catalog
  }

  async require({ key, bytes, indexBytes, producersBytes }: ObjectEntry): Promise<void> {
    const isListed = this.#lookUps++ >= LOOK_UPS_BEFORE_LISTING && (await this.#listAround(key)).has(key)
    if (!isListed)
      await retryIfObjectLost(() => this.#catalog.requireObject(key, bytes + indexBytes + producersBytes))
  }

  async #listAround(key: string): Promise<Set<string>> {
    const prefix = key.slice(0, key.lastIndexOf('/') + 1)
    const keys =
      this.#keysByPrefix.get(prefix) ??
      new Set((await Array.fromAsync(listAllKeys(this.#catalog.store, prefix))).flat())
    this.#keysByPrefix.set(prefix, keys)
    return keys
  }
}

async function readBack(catalog: Catalog, object: ObjectEntry, scope: VerificationScope): Promise<void> {
  await scope.admit?.(object)
  await retryIfObjectLost(() => verifyObject(catalog, object))
}

async function verifyObject(catalog: Catalog, object: ObjectEntry): Promise<void> {
  let offset: number = object.startOffset
  for await (const bytes of catalog.downloadAll(await catalog.readBlockIndex(object))) {
    const batch = new RecordBatchView(bytes)
    for (let position = 0; position < bytes.length; position = batch.end) {
      const error = checkBatch(bytes, position, bytes.length)
      if (error !== null) throw corruptObjectError(object.key, error.message)
      if (batch.at(bytes, position).baseOffset < offset)
        throw corruptObjectError(object.key, `offset ${offset} is out of order`)
      offset = batch.lastOffset + 1
    }
  }
  if (offset !== object.endOffset) throw corruptObjectError(object.key, `it ends at offset ${offset}`)
  await catalog.readProducerState(object)
}
