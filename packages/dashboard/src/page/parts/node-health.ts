/** A row for each broker and controller: scrubbing, corruption, compaction, flushes and the clock. */
import type { NodeHealthView } from '../../shared/cluster-view.ts'
import { count, duration, plural } from '../../shared/quantities.ts'
import { type Child, type Description, h } from '../element.ts'
import type { PageContext } from '../page-context.ts'
import { table } from './table.ts'

const COLUMNS = ['Node', 'Scrub', 'Last pass', 'Corruption', 'Compaction', 'Flushes', 'Clock']

export function nodeHealth({ store }: PageContext): Description | null {
  const nodes = store.cluster?.nodeHealth ?? []
  if (nodes.length === 0) return null
  return h(
    'section',
    { key: 'node-health', class: 'node-health', 'aria-labelledby': 'node-health' },
    h('header', null, h('h2', { id: 'node-health' }, 'Node health')),
    table('Disks and clocks', COLUMNS, nodes.map(row)),
  )
}

function row(node: NodeHealthView): Child[] {
  const { scrubPercent, scrubAgeMs, uncleanablePartitions, stuckFlushMs, clockSkewMs } = node
  return [
    String(node.id),
    scrubPercent !== null ? `${scrubPercent} %` : node.isScrubEnabled ? 'idle' : 'disabled',
    scrubAgeMs === null ? 'never' : `${duration(scrubAgeMs)} ago`,
    corruption(node),
    uncleanablePartitions === 0 ? 'ok' : fault(`fails for ${plural(uncleanablePartitions, 'replica')}`),
    stuckFlushMs === null ? 'ok' : fault(`stuck for ${duration(stuckFlushMs)}`),
    clockSkewMs === null
      ? 'ok'
      : fault(`${duration(Math.abs(clockSkewMs))} ${clockSkewMs > 0 ? 'ahead' : 'behind'}`),
  ]
}

function corruption({ found, repaired, unrepaired }: NodeHealthView): Child {
  const text = `${count(found)} found, ${count(repaired)} repaired`
  if (unrepaired > 0) return fault(`${text}, ${count(unrepaired)} unrepaired`)
  return found === 0 ? 'none found' : text
}

function fault(text: string): Description {
  return h('span', { class: 'faulty' }, text)
}
