/** The live status of a development cluster as lines of text. Pure. */
import { formatCount, plural } from '@millrace/base'
import { quorumSummary } from '../cluster/quorum-text.ts'
import { formatTable } from '../terminal/table.ts'
import { type ClusterReport, type NodeState, nodeStatus, type RunningNode } from './cluster-view.ts'

const STYLES = {
  down: 'red',
  full: 'red',
  fenced: 'yellow',
  demoted: 'yellow',
  unknown: 'yellow',
  starting: 'yellow',
  observer: 'yellow',
  up: 'green',
  leader: 'green',
  voter: 'green',
} as const satisfies Record<NodeState, string>

export function formatStatusLines(nodes: readonly RunningNode[], report: ClusterReport): string[] {
  const { quorum, partitions } = report
  const rows = nodes.map((node) => nodeStatus(node, report))
  const body = formatTable(
    [
      { title: 'NODE' },
      { title: 'STATE' },
      { title: 'LISTENS ON' },
      { title: 'PID', align: 'right' },
      { title: 'LEADS', align: 'right' },
      { title: 'LAG', align: 'right' },
    ],
    rows.map((row) => [
      `${row.role} ${row.id}`,
      { style: STYLES[row.state], text: row.state },
      row.listen,
      row.pid ?? '',
      row.leads ?? '',
      row.lag === null ? '' : formatCount(row.lag),
    ]),
  )
  return [
    `quorum  ${quorum === null ? 'no leader: a majority of the controllers must run' : quorumSummary(quorum)}`,
    `topics  ${partitions === null ? 'no broker responds' : formatPartitionCounts(partitions)}`,
    '',
    ...body.split('\n'),
  ]
}

function formatPartitionCounts({
  topics,
  partitions,
  leaderless,
}: NonNullable<ClusterReport['partitions']>): string {
  const lost = leaderless === 0 ? '' : `, ${formatCount(leaderless)} without a leader`
  return `${plural(topics, 'topic')}, ${plural(partitions, 'partition')}${lost}`
}
