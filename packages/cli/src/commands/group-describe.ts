import { Option } from 'commander'
import { escapeControls, formatCount, isPastEnd, plural, sumField } from '@millrace/base'
import type { GroupProgress } from '@millrace/operations/groups'
import type { DeadLetterBacklog } from '../dead-letters/dead-letter-count.ts'
import type { Admin } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import type { Output } from '../terminal/output.ts'
import { defineCommand } from '../program/command.ts'
import { formatConfigTable, describeGroupConfigs } from '../groups/group-configs.ts'
import { formatMemberTable, formatPartitionTable, formatSharePartitionTable } from '../groups/group-tables.ts'
import { formatStateSummary, formatStoreTable, formatWatermarkSummary } from '../groups/state-text.ts'
import { addConnectionOptions, type ConnectionOptions, integerParser } from '../options/options.ts'

interface Options extends ConnectionOptions {
  readonly watch?: number | true
  readonly members?: true
  readonly configs?: true
}

const THROTTLE_TEXTS = {
  breaker: 'its circuit breaker is open, because its handler keeps failing: the error is in its log',
  'retry-after': 'it waits because an error has asked it to (retry.afterMs)',
  'rate-limit': 'it is at its rateLimit',
} as const
const WATCH_SECONDS = 2

export default defineCommand<Options>({
  examples: [
    'millrace group describe billing',
    'millrace group describe billing --watch',
    'millrace group describe billing --members',
  ],

  interruptible: true,

  configure(command) {
    command
      .argument('<group>', 'name of the group')
      .option(
        '--watch [seconds]',
        `keep refreshing, and show how the lag changes (every ${WATCH_SECONDS} s)`,
        integerParser(1, 3600),
      )
      .option('--members', 'list the members instead of the partitions')
      .addOption(
        new Option('--configs', "show only the group's configuration, which `group alter` changes").conflicts(
          ['members', 'watch'],
        ),
      )
    addConnectionOptions(command)
  },

  async run({ args: [group = ''], options, output, signal }) {
    const [{ clientOptions, withAdmin }, { fetchGroupProgress }, { countDeadLetters }, consumerClient] =
      await Promise.all([
        import('../connection/client-session.ts'),
        import('@millrace/operations/groups'),
        import('../dead-letters/dead-letter-count.ts'),
        import('@millrace/consumer-client'),
      ])
    await withAdmin(options, async (admin) => {
      if (options.configs === true) {
        const configs = await describeGroupConfigs(admin, group)
        return output.printResult({ group, configs }, () => formatConfigTable(configs))
      }
      await using consumer = new consumerClient.Consumer(clientOptions(options))
      const show = async (earlier: GroupProgress | null): Promise<GroupProgress> => {
        const [progress, deadLetters] = await Promise.all([
          fetchGroupProgress(admin, group, options.timeout),
          countDeadLetters(consumer, group, options.timeout),
        ])
        if (progress.type === 'share') {
          await printShareGroup({ admin, consumer }, { ...progress, deadLetters }, earlier, options, output)
          const { warnOfUnwrittenDeadLetters } = await import('../dead-letters/unwritten-dead-letters.ts')
          await warnOfUnwrittenDeadLetters(admin, { options, output, signal }, [group])
          return progress
        }
        output.printResult({ ...progress, deadLetters }, () => {
          const rows = (options.members === true ? formatMemberTable : formatPartitionTable)(progress)
          const stores = progress.keyedState === null ? '' : formatStoreTable(progress.keyedState)
          return `${earlier === null ? '' : '\n'}${formatGroupSummary(progress, earlier)}${rows === null ? '' : `\n${rows}`}${stores}${formatDeadLetterCount(group, deadLetters)}`
        })
        return progress
      }
      const { watch } = options
      let before = await show(null)
      if (watch === undefined) return
      const seconds = watch === true ? WATCH_SECONDS : watch
      while (!signal.aborted) {
        await new Promise<void>((resolve) => {
          const timer = setTimeout(resolve, seconds * 1000)
          signal.addEventListener('abort', () => (clearTimeout(timer), resolve()), { once: true })
        })
        if (signal.aborted) return
        before = await show(before)
      }
    })
  },
})

async function printShareGroup(
  clients: { readonly admin: Admin; readonly consumer: Consumer },
  progress: GroupProgress & { readonly deadLetters: DeadLetterBacklog | null },
  earlier: GroupProgress | null,
  options: Options,
  output: Output,
): Promise<void> {
  const [{ fetchQueues }, { formatQueues, warnOfQueues }] = await Promise.all([
    import('@millrace/operations/queues'),
    import('../groups/queue-text.ts'),
  ])
  const report = await fetchQueues(clients, {
    groups: [progress],
    omitOtherSchedules: true,
    timeoutMs: options.timeout,
  })
  const { group, state, members } = progress
  const lag = totalLagOf(progress)
  const unfinished =
    lag === null
      ? ''
      : `; ${plural(lag, 'message is', 'messages are')} unfinished${formatLagChange(lag, earlier)}`
  const summary = `${escapeControls(group)} is a share group, ${formatGroupState(state)}, with ${plural(members, 'member')}${unfinished}`
  const rows = (options.members === true ? formatMemberTable : formatSharePartitionTable)(progress)
  output.printResult(
    { ...progress, queue: report.queues[0] ?? null, schedules: report.schedules },
    () =>
      `${earlier === null ? '' : '\n'}${summary}\n${formatQueues(report)}${rows === null ? '' : `\n\n${rows}`}`,
  )
  warnOfQueues(report, output)
}

function formatDeadLetterCount(group: string, deadLetters: DeadLetterBacklog | null): string {
  if (deadLetters === null || deadLetters.waiting === 0) return ''
  const { topic, waiting, problem } = deadLetters
  if (waiting === null) return `\nits dead letters could not be counted: ${escapeControls(problem ?? '')}`
  return `\n${plural(waiting, 'dead letter waits', 'dead letters wait')} in ${topic}: see \`millrace dead-letters list ${group}\``
}

function describeTransactionBlocks({ partitions }: GroupProgress): string[] {
  const held = partitions.filter((each) => (each.lag ?? 0) === 0 && each.held > 0).length
  const pending = partitions.filter(({ isPending }) => isPending).length
  const sentences: string[] = []
  if (held > 0) sentences.push(`an open transaction holds back newer records in ${plural(held, 'partition')}`)
  if (pending > 0)
    sentences.push(
      `an open transaction has uncommitted offsets for ${plural(pending, 'partition')}, and a member that starts there waits for it`,
    )
  return sentences
}

function formatOpenTransactions(progress: GroupProgress): string {
  return describeTransactionBlocks(progress)
    .map((sentence) => `\n${sentence}: see \`millrace transaction list\``)
    .join('')
}

function formatDelayedRetries({ partitions }: GroupProgress): string {
  const count = sumField(partitions, 'delayed')
  return count === 0 ? '' : `\n${plural(count, 'retry is', 'retries are')} not due yet`
}

/**
 * Reports records that are waiting in retry partitions that no member is assigned. Reports nothing unless the group is Stable,
 * because the assignment is not final in other states.
 */
function formatUnassignedRetries({ state, partitions }: GroupProgress): string {
  const stranded = partitions.filter(
    ({ isRetry, member, lag, delayed }) => isRetry && member === null && (lag ?? 0) + delayed > 0,
  )
  if (state !== 'Stable' || stranded.length === 0) return ''
  const topics = [...new Set(stranded.map(({ topic }) => topic))].join(', ')
  const count = stranded.reduce((sum, { lag, delayed }) => sum + lag! + delayed, 0)
  return `\n${plural(count, 'retry waits', 'retries wait')} in ${topics}, which no member reads: if that lasts, check that the members are runs that may read and write there, and that kafkajs does not lead the group`
}

/** Counts the partitions in which the group's offset is above the high watermark. */
function countOffsetsPastEnd({ partitions }: GroupProgress): number {
  return partitions.filter(
    ({ offset, endOffset, held }) => endOffset !== null && isPastEnd(offset, endOffset + held),
  ).length
}

function formatPastEndWarning(progress: GroupProgress): string {
  const count = countOffsetsPastEnd(progress)
  if (count === 0) return ''
  return `\nits offset is past the end in ${plural(count, 'partition')}, as after a loss of records: move it back with \`millrace group reset-offsets\`, or it may skip new ones`
}

function formatExpiredOffsets({ partitions }: GroupProgress): string {
  const expired = partitions.filter(({ isExpired }) => isExpired)
  if (expired.length === 0) return ''
  const topics = [...new Set(expired.map(({ topic }) => topic))].join(', ')
  return `\nits offset has expired in ${plural(expired.length, 'partition')} of ${topics}: Millrace's consumers continue there, and other clients start afresh`
}

function formatGroupSummary(progress: GroupProgress, before: GroupProgress | null): string {
  const { group, state, members, assignor, waitingFor } = progress
  const assignedBy =
    assignor === '' || members === 0 ? '' : `, partitions assigned by ${escapeControls(assignor)}`
  const waits = waitingFor === null ? '' : `\n${escapeControls(waitingFor)}`
  const throttles = progress.brakes.map((reason) => `\n${THROTTLE_TEXTS[reason]}`).join('')
  const stored = progress.keyedState === null ? '' : formatStateSummary(progress.keyedState)
  return `${group} is ${formatGroupState(state)}, with ${plural(members, 'member')}${assignedBy}; ${formatLag(progress, before)}${formatProtocol(progress)}${waits}${throttles}${stored}${formatWatermarkSummary(progress)}${formatOpenTransactions(progress)}${formatDelayedRetries(progress)}${formatUnassignedRetries(progress)}${formatPastEndWarning(progress)}${formatExpiredOffsets(progress)}`
}

function formatProtocol({ type, groupEpoch, assignmentEpoch, memberList }: GroupProgress): string {
  if (type !== 'consumer') return ''
  const classic = memberList.filter(({ protocol }) => protocol === 'classic').length
  const mixed = classic === 0 ? '' : `, with ${plural(classic, 'classic member')}`
  const patterns = new Set(memberList.flatMap(({ pattern }) => pattern ?? []))
  const follows = [...patterns].map((pattern) => `; pattern ${escapeControls(pattern)}`).join('')
  return `\nit uses the consumer protocol${mixed}; group epoch ${groupEpoch}, assignment epoch ${assignmentEpoch}${follows}`
}

/** Turns `PreparingRebalance` into `preparing rebalance`. */
function formatGroupState(state: string): string {
  return state.replace(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase()
}

function formatLag(progress: GroupProgress, before: GroupProgress | null): string {
  const lag = totalLagOf(progress)
  if (!lag && progress.partitions.every(({ offset }) => offset === null)) return 'nothing is committed yet'
  const unknown = progress.partitions.filter(
    (each) => each.lag === null && (each.offset !== null || (each.member !== null && each.endOffset !== 0)),
  ).length
  if (lag === null || unknown > 0) {
    const elsewhere = lag === null ? '' : `, ${plural(lag, 'record')} behind in the others`
    return `its lag is not known in ${plural(unknown, 'partition')}${elsewhere}`
  }
  if (lag === 0 && countOffsetsPastEnd(progress) > 0) return 'it may have missed records'
  const caughtUp = formatDelayedRetries(progress) === '' ? 'it has read everything' : 'it is up to date'
  const idle = describeTransactionBlocks(progress).length > 0 ? 'it waits for an open transaction' : caughtUp
  const done = hasMissedRecords(progress) ? 'its unread records were deleted' : idle
  const behind = lag === 0 ? done : `${plural(lag, 'record')} behind`
  return behind + formatLagChange(lag, before)
}

function formatLagChange(lag: number, before: GroupProgress | null): string {
  const earlier = before === null ? null : totalLagOf(before)
  if (earlier === null || earlier === lag) return ''
  return ` (${earlier < lag ? '+' : '−'}${formatCount(Math.abs(lag - earlier))})`
}

/** Whether records were deleted before the group had read them. */
function hasMissedRecords({ partitions }: GroupProgress): boolean {
  return partitions.some(
    ({ offset, endOffset, lag, delayed, skipped }) =>
      lag !== null && endOffset! - offset! > lag + delayed + skipped,
  )
}

function totalLagOf({ partitions }: GroupProgress): number | null {
  const known = partitions.flatMap(({ lag }) => lag ?? [])
  return known.length === 0 ? null : known.reduce((sum, lag) => sum + lag, 0)
}
