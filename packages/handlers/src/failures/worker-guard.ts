/**
 * Rejects a redrive of a broker's dead letters to the retry topic of a share group whose members are other people's clients. Only
 * `consumer.work` reads that topic, so the dead letters would count as redriven without being handled.
 */
import { jobRetryTopic, OPTION_PHRASES, WORKER_ID_PREFIX } from '@millrace/base'
import { BrokerError, isRetriable, MillraceError } from '@millrace/client'
import type { Admin, GroupDescription } from '@millrace/client'
import { withAdmin } from './broker-dead-letters.ts'
import type { DeadLetterOperation } from './dead-letter-operation.ts'
import type { DeadLetter, RedriveOptions } from './dead-letter-types.ts'
import { isWrittenByBroker } from './failure-headers.ts'
import { retryTopic } from './topic-names.ts'

export class WorkerGuard {
  readonly #call: DeadLetterOperation
  readonly #isToGroup: boolean
  /** The source topics for which the group has a worker. */
  readonly #verified = new Set<string>()

  constructor(call: DeadLetterOperation, { to }: RedriveOptions) {
    this.#call = call
    this.#isToGroup = to !== 'source'
  }

  /** @returns null if the dead letter may be sent at once. The promise rejects with `GROUP_HAS_NO_WORKER`. */
  check({ headers, failure: { origin } }: DeadLetter): Promise<void> | null {
    const isSafe = !this.#isToGroup || this.#verified.has(origin.topic) || !isWrittenByBroker(headers)
    return isSafe ? null : this.#verify(origin.topic)
  }

  async #verify(source: string): Promise<void> {
    const { group } = this.#call
    if (await withAdmin(this.#call, (admin) => this.#hasWorker(admin, source)))
      return void this.#verified.add(source)
    const text = `only consumer.work reads ${retryTopic(group, 0)}, and group ${group} has no such worker that this client can see. ${OPTION_PHRASES.redriveToSource}`
    throw new MillraceError('GROUP_HAS_NO_WORKER', text, false)
  }

  /** A stopped worker shows only by the topic that it has created for retries. */
  async #hasWorker(admin: Admin, source: string): Promise<boolean> {
    const call = this.#call
    const members = await this.#findMembers(admin, call.group)
    if (members.length > 0) return members.some(({ memberId }) => memberId.startsWith(WORKER_ID_PREFIX))
    const jobs = jobRetryTopic(call.group, source)
    return (await admin.listTopics({ signal: call.signal })).some(({ name }) => name === jobs)
  }

  async #findMembers(admin: Admin, group: string): Promise<GroupDescription['members']> {
    try {
      return (await admin.describeGroups([group], { signal: this.#call.signal }))[0]!.members
    } catch (error) {
      // A group that is missing or hidden shows no worker.
      if (error instanceof BrokerError && !isRetriable(error)) return []
      throw error
    }
  }
}
