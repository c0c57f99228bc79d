import type { BrokerDescription } from '@millrace/client'
import type { BrokerWithCordon } from '@millrace/operations/reassignment'
import { type Cell, type Column, formatTable } from '../terminal/table.ts'

/** A broker's state, as tables show it. */
export function brokerState({
  isFenced,
  isDiskFull,
  demotion,
}: BrokerDescription): 'fenced' | 'full' | 'demoted' | 'up' {
  if (isFenced) return 'fenced'
  if (isDiskFull) return 'full'
  return demotion === undefined ? 'up' : 'demoted'
}

/** All other states but `up` take precedence over `cordoned`. */
export function stateWithCordon(broker: BrokerWithCordon): string {
  const state = brokerState(broker)
  return state === 'up' && broker.isCordoned === true ? 'cordoned' : state
}

/** Formats a table with one row for each broker. While any is demoted, a last column says why. */
export function formatBrokerTable<Broker extends BrokerDescription>(
  columns: readonly Column[],
  brokers: readonly Broker[],
  cellsOf: (broker: Broker) => Cell[],
): string {
  if (!brokers.some(({ demotion }) => demotion)) return formatTable(columns, brokers.map(cellsOf))
  const rows = brokers.map((broker) => [...cellsOf(broker), broker.demotion ?? ''])
  return formatTable([...columns, { title: 'DEMOTED BECAUSE' }], rows)
}
