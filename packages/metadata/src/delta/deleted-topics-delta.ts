/** Changes of the deleted topics' ids between two images. */
import type { Uuid } from '@millrace/base'
import { DELETED_TOPICS_MAX } from '../image/deleted-topics.ts'

export class DeletedTopicsDelta {
  #ids: ReadonlySet<Uuid>
  /** The same set as `#ids` while no image has it; otherwise null. */
  #draft: Set<Uuid> | null = null

  constructor(base: ReadonlySet<Uuid>) {
    this.#ids = base
  }

  replayDeleted(topicId: Uuid): void {
    this.#getOrCreateDraft().add(topicId)
  }

  replayCreated(topicId: Uuid): void {
    if (this.#ids.has(topicId)) this.#getOrCreateDraft().delete(topicId)
  }

  apply(): ReadonlySet<Uuid> {
    for (const oldest of this.#draft ?? []) {
      if (this.#ids.size <= DELETED_TOPICS_MAX) break
      this.#draft!.delete(oldest)
    }
    this.#draft = null
    return this.#ids
  }

  #getOrCreateDraft(): Set<Uuid> {
    this.#draft ??= new Set(this.#ids)
    this.#ids = this.#draft
    return this.#draft
  }
}
