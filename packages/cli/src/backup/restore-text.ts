/** What a restore brings back, and what it lacks. Pure. */
import { timestampText } from '../records/record-format.ts'
import { table } from '../terminal/table.ts'
import { formatBytes, formatCount, plural } from '../terminal/units.ts'
import type { BackupAnswer } from './backup-call.ts'

type Topic = BackupAnswer['topics'][number]

export function restoreText(
  { backupId, backupAtMs, topics, users, acls }: BackupAnswer,
  isDryRun: boolean,
): string {
  const time = timestampText(backupAtMs)
  const hasLacks = topics.some((topic) => lacksOf(topic).length > 0)
  const contents = table(
    [
      { title: 'TOPIC' },
      { title: 'PARTITIONS', align: 'right' },
      { title: 'REPLICAS', align: 'right' },
      { title: 'OFFSETS', align: 'right' },
      { title: 'SIZE', align: 'right' },
      { title: 'TIERED' },
      ...(hasLacks ? [{ title: 'ALSO LACKS' }] : []),
    ],
    topics.map((topic) => [
      topic.name,
      formatCount(topic.partitions.length),
      topic.replicas,
      formatCount(
        topic.partitions.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0),
      ),
      formatBytes(topic.bytes),
      topic.isTiered ? 'yes' : 'no',
      ...(hasLacks ? [{ style: 'yellow' as const, text: lacksOf(topic).join('; ') }] : []),
    ]),
  )
  const head = [
    `${isDryRun ? 'would restore' : 'restoring'} backup ${backupId} of ${time}`,
    `It holds ${plural(topics.length, 'topic')}, ${plural(users, 'user')} and ${plural(acls, 'ACL')}.`,
    `Every topic lacks the records that were acknowledged after ${time}.`,
  ].join('\n')
  return topics.length === 0 ? head : `${head}\n\n${contents}`
}

function lacksOf({ abortedTransactions, replicas, replicationFactor }: Topic): string[] {
  const lacks: string[] = []
  if (abortedTransactions > 0)
    lacks.push(`${plural(abortedTransactions, 'part')} of open transactions, now aborted`)
  if (replicas < replicationFactor)
    lacks.push(`${replicationFactor - replicas} of its ${replicationFactor} replicas`)
  return lacks
}
