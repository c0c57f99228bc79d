/** Gives the checker's verdict on a history file, and calls it partial if the run left out faults. */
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
  const leftOut: HistoryLine[] = []
  const reader = new HistoryReader((line) => {
    if (line.f === 'nemesis' && line.type === 'fail') leftOut.push(line)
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
  if (leftOut.length === 0) return { code, text }
  const reasons = [...Map.groupBy(leftOut, ({ err }) => err)].map(([reason, lines]) => {
    const kinds = new Set(lines.flatMap(({ mops }) => mops.flatMap((mop) => (mop[0] === 'n' ? mop[1] : []))))
    return `  ${[...kinds].join(', ')}: ${reason}`
  })
  const joint = code === VerdictCode.ok ? ', but this verdict is PARTIAL, because the' : '\nThe'
  return { code, text: [`${text}${joint} run left out these faults:`, ...reasons].join('\n') }
}
