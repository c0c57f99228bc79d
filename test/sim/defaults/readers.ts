/** The applications that read topics in order: two groups that handle every record, and two copies of the compacted topic. */
import { string, topic } from '@millrace/client'
import type { Message, Table } from '@millrace/consumer-client'
import type { Program } from './application.ts'
import { applyUser, type Ledger, nameOf, type StoredRecord, TOPICS } from './ledger.ts'

type Place = Pick<StoredRecord, 'topic' | 'partition' | 'offset'>

const GROUP_TOPICS = [TOPICS.orders, TOPICS.payments]

export function readers(ledger: Ledger): Program[] {
  return [groupReader(ledger, 'run'), groupReader(ledger, 'loop'), copyingGroup(ledger), tableReader(ledger)]
}

function groupReader(ledger: Ledger, style: 'run' | 'loop'): Program {
  const name = `group-with-${style}`
  /** The values that were handled, or whose loss was reported. */
  const finished = new Set<string>()
  const unfinished = (): StoredRecord[] =>
    ledger.recordsOf(...GROUP_TOPICS).filter(({ value }) => !finished.has(value))
  const finishBefore = (place: Place): StoredRecord[] => {
    const passed = unfinished().filter(
      ({ topic, partition, offset }) =>
        topic === place.topic && partition === place.partition && offset < place.offset,
    )
    for (const { value } of passed) finished.add(value)
    return passed
  }
  const handle = (message: Message): void => {
    const [skipped] = finishBefore(message)
    if (skipped !== undefined) ledger.violate('no-silent-gap', `${name} has skipped ${nameOf(skipped)}`)
    finished.add(String(message.value))
  }
  return {
    name,
    invariant: 'group-catches-up',
    async main(consumer) {
      if (style === 'run') await consumer.run(GROUP_TOPICS, handle).done
      else for await (const message of consumer.subscribe(GROUP_TOPICS)) handle(message)
    },
    findBacklog: () => unfinished().map(nameOf)[0] ?? null,
    onReset: (start) => void finishBefore(start),
  }
}

function copyingGroup(ledger: Ledger): Program {
  const name = 'group-with-copy'
  const copy = new Map<string, string>()
  let lastOffset = -1
  return {
    name,
    invariant: 'group-catches-up',
    main: (consumer) =>
      consumer.run(TOPICS.users, (message) => {
        applyUser(copy, message)
        lastOffset = message.offset
      }).done,
    findBacklog: () => (lastOffset === ledger.lastUser.offset ? null : ledger.lastUser.key),
    verify: () => ledger.compareUsers('copy-is-true', name, copy),
    // After a reset, the application builds its copy again.
    onReset: () => copy.clear(),
  }
}

function tableReader(ledger: Ledger): Program {
  const name = 'table'
  let table: Table<string, string> | null = null
  return {
    name,
    invariant: 'table-is-true',
    async main(consumer) {
      table = consumer.table(topic(TOPICS.users, { key: string(), value: string() }))
      // The loop throws if the table fails.
      for await (const change of table.changes()) void change
    },
    findBacklog: () => (table?.has(ledger.lastUser.key) === true ? null : ledger.lastUser.key),
    verify: () => ledger.compareUsers('table-is-true', name, new Map(table)),
  }
}
