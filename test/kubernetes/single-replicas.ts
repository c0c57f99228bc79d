/** Topics with one replica. Such a topic goes offline if it lands on a broker that is about to stop. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Admin } from '@millrace/client'

export const SINGLE_PREFIX = 'single-'
/** Several topics fall into the seconds between the end of a drain and the stop of the pods. */
const INTERVAL_MS = 500

/** Creates topics until `work` ends. @returns their names */
export async function createSinglesDuring(admin: Admin, work: Promise<void>): Promise<string[]> {
  const names: string[] = []
  const ended = new AbortController()
  const create = async (): Promise<void> => {
    for (; !ended.signal.aborted; await delay(INTERVAL_MS)) {
      const name = `${SINGLE_PREFIX}${names.length}`
      // One partition for each broker that stays keeps the leaders even.
      await admin.createTopics([{ name, partitions: 3, replicationFactor: 1 }])
      names.push(name)
    }
  }
  await Promise.all([work.finally(() => ended.abort()), create()])
  return names
}
