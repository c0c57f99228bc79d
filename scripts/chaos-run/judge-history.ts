import { createReadStream } from 'node:fs'
import { HistoryChecker, HistoryError, HistoryReader, verdictOf } from '@millrace/checker'
import { UsageError } from './arguments.ts'

/** @throws UsageError if the file is not a history */
export async function judgeHistory(file: string): Promise<ReturnType<typeof verdictOf>> {
  const checker = new HistoryChecker()
  const reader = new HistoryReader((line) => checker.add(line))
  try {
    for await (const chunk of createReadStream(file, 'utf8')) reader.push(chunk as string)
    reader.end()
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error
    throw new UsageError(`${file}: ${error.message}`, { cause: error })
  }
  return verdictOf(checker.finish())
}
