/**
 * The writes by which a restore protects itself: the pin of its backup, and the reservation of schema ids. A restore needs neither,
 * so it continues with a warning if the bucket is read-only.
 *
 * Invariant: a write is given up only after the bucket has rejected it several times. An outage, or a failed read, still fails
 * the restore.
 */
import { type ObjectStore, ObjectStoreError } from '@millrace/base'
import { pause } from '@millrace/tiering'
import type { BackupDependencies } from '../store/backup-dependencies.ts'

type Dependencies = Pick<BackupDependencies, 'context' | 'store'>

const WRITE_TRIES = 5
const RETRY_MS = 100

export class RestoreSafeguards {
  /** For each write that was given up, what the operator must know. */
  readonly warnings: string[] = []
  readonly #dependencies: Dependencies

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies
  }

  storeForPin(backupId: string): ObjectStore {
    return this.#withOptionalWrites(
      `the backup ${backupId} is not pinned, so its cluster may delete objects that the restored topics still read. ` +
        'Keep that cluster stopped, or pin the backup there with `millrace backup pin`',
    )
  }

  storeForSchemaIds(): ObjectStore {
    return this.#withOptionalWrites(
      "this cluster's new schema ids are not reserved, so the next cluster that is restored from this bucket may give out the " +
        "same ids. Don't mix the records of the two",
    )
  }

  #withOptionalWrites(risk: string): ObjectStore {
    const { store } = this.#dependencies
    return {
      put: (key, chunks) => this.#putOrWarn(key, chunks, risk),
      get: (key, range) => store.get(key, range),
      list: (prefix, after) => store.list(prefix, after),
      folders: (prefix) => store.folders(prefix),
      delete: (keys) => store.delete(keys),
      close: () => store.close(),
    }
  }

  async #putOrWarn(key: string, chunks: readonly Uint8Array[], risk: string): Promise<void> {
    const { store, context } = this.#dependencies
    for (let tries = 1; ; tries++) {
      try {
        return await store.put(key, chunks)
      } catch (error) {
        if (!(error instanceof ObjectStoreError && error.failure === 'refused')) throw error
        if (tries === WRITE_TRIES) {
          this.warnings.push(`${risk}. The cause: ${error.message}`)
          return context.env.log.warn({ key, error }, risk)
        }
      }
      await pause(context, RETRY_MS)
    }
  }
}
