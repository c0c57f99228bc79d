/** Gives the checker's verdict on a history file, and calls it partial if a kind of fault that the run should have had never happened. */
import { createReadStream } from 'node:fs'
import {
  HistoryChecker,
  HistoryError,
  type HistoryLine,
  HistoryReader,
  type Verdict,
  VerdictCode,
  verdictOf,
} from '@millrace/checker'
import { UsageError } from './arguments.ts'

/** @throws UsageError if the file is not a history */
export async function judgeHistory(file: string): Promise<Verdict> {
  const checker = new HistoryChecker()
  const faults: HistoryLine[] = []
  const reader = new HistoryReader((line) => {
    if (line.f === 'nemesis') faults.push(line)
    checker.add(line)
  })
  try {
    for await (const chunk of createReadStream(file, 'utf8')) reader.push(chunk as string)
    reader.end()
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error
    throw new UsageError(`${file}: ${error.message}`, { cause: error })
  }
  const { code, text } = verdictOf(checker.finish())
  const reasons = [...Map.groupBy(findLeftOut(faults), ({ err }) => err)].map(
    ([reason, lines]) => `  ${[...new Set(lines.map(kindOf))].join(', ')}: ${reason}`,
  )
  if (reasons.length === 0) return { code, text }
  const joint = code === VerdictCode.ok ? ', but this verdict is PARTIAL, because the' : '\nThe'
  return { code, text: [`${text}${joint} run left out these faults:`, ...reasons].join('\n') }
}

/** The omissions of the kinds that never happened. A fault that fails after it has begun is recorded as ended too. */
function findLeftOut(faults: readonly HistoryLine[]): HistoryLine[] {
  return [...Map.groupBy(faults, kindOf).values()].flatMap((lines) => {
    const hasHappened = lines.some(({ type }, at) => type === 'ok' && lines[at - 1]?.type === 'invoke')
    return hasHappened ? [] : lines.filter(({ type }) => type === 'fail')
  })
}

function kindOf({ mops }: HistoryLine): string | undefined {
  return mops.find((mop) => mop[0] === 'n')?.[1]
}
