/** The intended differences in the scenarios of transactions. Each names the lines of the transcript that are ours. */
import { type AcceptedDifference, withLines } from './accepted-differences.ts'

/** @param lines each replaces Kafka's line of the same number */
function differing(name: string, reason: string, ...lines: readonly string[]): [string, AcceptedDifference] {
  const millrace = withLines(Object.fromEntries(lines.map((line) => [Number.parseInt(line), line])))
  return [`transactions: ${name}`, { reason, millrace }]
}

const ONLY_ITS_ABORTS =
  'a fetch lists the aborted transactions among its batches; Kafka also lists some that begin after them'
const FIRST_BATCH = 'fetch committed of 0 from 0: NONE stable 8 of 8 [0 record A/0] aborted [A from 0]'

export const transactionDifferences = [
  differing('the oldest open transaction holds readers up (older)', ONLY_ITS_ABORTS, `34 ${FIRST_BATCH}`),
  differing('the oldest open transaction holds readers up (newer)', ONLY_ITS_ABORTS, `30 ${FIRST_BATCH}`),
  differing(
    'a fenced producer asks for an epoch during the transaction of its successor',
    "a fenced producer must not harm its successor; Kafka refuses it too, but aborts the successor's transaction and fences the successor",
    '6 describe: NONE Ongoing A/1 300000 begun [paid:0]',
    '7 commit v3 by A/1: NONE',
  ),
  differing(
    'a group that has only offsets of a transaction',
    'a group without members and offsets takes no memory; Kafka keeps it until it next looks for expired groups',
    '6 group: GROUP_ID_NOT_FOUND Dead',
  ),
  differing(
    'markers',
    'a marker without a producer is a mistake of the client, not an unknown error of the server',
    '15 marker v1 for -1/-1: INVALID_REQUEST {}',
  ),
]
