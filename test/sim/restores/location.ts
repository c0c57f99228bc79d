/** One `remote.storage.url`. It checks that every backup that is listed there has all its objects. */
import { ObjectStoreError } from '@millrace/base'
import { EventKind, type World } from '@millrace/sim'
import { type CheckpointName, parseCheckpointKey } from '../../../packages/tiering/src/index.ts'
import { readCheckpoint } from '../../../packages/backup/src/store/checkpoint.ts'
import { BucketReader } from '../tiering/bucket-reader.ts'

export type Violate = (invariant: string, details: string) => void

export class Location {
  readonly url: string
  /** Whether a cluster was moved here without all its objects. */
  isCopyIncomplete = false
  readonly #root: string
  readonly #world: World
  readonly #reader: BucketReader
  readonly #violate: Violate
  /** The keys that each listed backup needs, by the backup's key. */
  readonly #needed = new Map<string, ReadonlySet<string>>()

  constructor(world: World, name: string, violate: Violate) {
    this.url = urlOf(name)
    this.#root = `${name}/`
    this.#world = world
    this.#violate = violate
    this.#reader = new BucketReader({
      contentOf: (key) => world.bucket.contentOf(this.#root + key),
      keys: (prefix) => this.keys(prefix),
    })
    world.bucket.listeners.push(({ key, content, previous, node }) => {
      if (!key.startsWith(this.#root)) return
      const own = key.slice(this.#root.length)
      if (content === null) this.#onDeleted(own, node)
      else if (previous === null) this.#onStored(own)
      else if (!previous.equals(content)) violate('written-once', `${node} has overwritten ${key}`)
    })
  }

  get backups(): CheckpointName[] {
    return this.keys()
      .flatMap((key) => parseCheckpointKey(key) ?? [])
      .filter(({ isBackup }) => isBackup)
  }

  keys(prefix = ''): string[] {
    return this.#world.bucket.keys(this.#root + prefix).map((key) => key.slice(this.#root.length))
  }

  /** Reads all objects in an instant. @returns a function that copies the chosen ones to `target`, unless it has them */
  snapshotFor(target: Location): (isChosen: (key: string) => boolean) => void {
    const { bucket } = this.#world
    const objects = this.keys().map((key) => ({ key, content: bucket.contentOf(this.#root + key)! }))
    return (isChosen) => {
      for (const { key, content } of objects)
        if (isChosen(key) && bucket.contentOf(target.#root + key) === undefined)
          bucket.store(target.#root + key, content)
    }
  }

  #onDeleted(key: string, node: string | null): void {
    this.#needed.delete(key)
    for (const [backup, keys] of this.#needed)
      if (keys.has(key))
        this.#violate(
          'listed-backup-restores',
          `${node} has deleted ${key}, which ${this.#root}${backup} needs`,
        )
  }

  #onStored(key: string): void {
    const name = parseCheckpointKey(key)
    if (name?.isBackup !== true) return
    // The check waits only for promises, so it ends within this event.
    this.#world.scheduler.schedule(0, EventKind.task, null, () => {
      if (this.#world.bucket.contentOf(this.#root + key) === undefined) return
      void this.#examine(name).catch((error: unknown) => {
        if (!(error instanceof ObjectStoreError)) throw error
        this.#violate('listed-backup-restores', `${this.#root}${name.id}: ${error.message}`)
      })
    })
  }

  async #examine(name: CheckpointName): Promise<void> {
    const { image, stale = [] } = await readCheckpoint(this.#reader.store(), name)
    const needed = new Set<string>()
    for (const { name: topic, partitions } of image.topics.values()) {
      const { head } = partitions[0]!
      // After an incomplete copy, a partial backup names the partitions whose objects it lacks.
      const isDeclared = this.isCopyIncomplete && stale.some((one) => one.topic === topic)
      if (head === undefined || isDeclared) continue
      const { keys, objects } = await this.#reader.contentOf(head)
      for (const key of keys) needed.add(key)
      for (const { key, batches } of objects)
        if (typeof batches === 'string') throw new ObjectStoreError('damaged', `${key}: ${batches}`)
    }
    this.#needed.set(name.key, needed)
  }
}

export function urlOf(name: string): string {
  return `s3://simulated/${name}`
}
