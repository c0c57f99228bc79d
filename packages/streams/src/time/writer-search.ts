/**
 * Lists the groups that may write a run's inputs. A record names its writer too, but a writer's first result can be a month away,
 * and in a replay it can lie far ahead in the log.
 */
import { messageOf } from '@millrace/base'
import type { OutcomeSinkHost } from '@millrace/handlers'

/** The second search comes before the idle timeout, to find the runs that were started at the same time. */
const INTERVAL_MS_MIN = 4000
const INTERVAL_MS_MAX = 300_000
const TIMEOUT_MS = 3000
/** Each group costs one request, so a larger cluster is not searched. */
const GROUPS_MAX = 200

export class WriterSearch {
  /** Whether the first search has ended. Until then, an input's watermark may lack a writer. */
  hasSearched = false
  readonly #host: Pick<OutcomeSinkHost, 'cluster' | 'topics'>
  readonly #examine: (group: string) => Promise<boolean>
  /** The groups that have committed offsets without watermarks. */
  #ordinaryGroups = new Set<string>()
  #intervalMs = INTERVAL_MS_MIN
  #dueAtMs = -Infinity

  /** @param examine reads a group's commits, and resolves to false if the group is no writer. It never rejects. */
  constructor(
    host: Pick<OutcomeSinkHost, 'cluster' | 'topics'>,
    examine: (group: string) => Promise<boolean>,
  ) {
    this.#host = host
    this.#examine = examine
  }

  async maybeSearch(monoMs: number, signal: AbortSignal): Promise<void> {
    const { cluster, topics } = this.#host
    if (monoMs < this.#dueAtMs) return
    this.#dueAtMs = Infinity
    // An upgrade can turn an ordinary group into a writer.
    if (this.#intervalMs === INTERVAL_MS_MAX) this.#ordinaryGroups.clear()
    try {
      const listed = await topics.admin.listGroups({ signal, timeoutMs: TIMEOUT_MS })
      const groups =
        listed.length > GROUPS_MAX ? [] : listed.flatMap(({ group, type }) => (type === 'share' ? [] : group))
      const mayWrite = await Promise.all(
        groups.map(async (group) => !this.#ordinaryGroups.has(group) && (await this.#examine(group))),
      )
      this.#ordinaryGroups = new Set(groups.filter((_, at) => !mayWrite[at]))
    } catch (error) {
      // The writers that are known from records and earlier commits still count, and the search is repeated.
      cluster.env.log.debug(
        { error },
        `can't list the groups that may write a run's inputs: ${messageOf(error)}`,
      )
    }
    this.hasSearched = true
    this.#dueAtMs = cluster.env.clock.monoMs() + this.#intervalMs
    this.#intervalMs = Math.min(INTERVAL_MS_MAX, 2 * this.#intervalMs)
  }
}
