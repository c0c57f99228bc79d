/** Parses or compares schemas for the registry, in a job thread. */
import { type Job, moduleBeside } from '@millrace/base'
import type { FormatResult, FormatTask } from '@millrace/registry'
import { formatOf } from './format-of.ts'
import { InvalidSchemaError, type SchemaFormat, sentenceOf } from './schema-format.ts'

const SENTENCES_MAX = 20
const SENTENCE_LENGTH_MAX = 2000

export default async function run(task: FormatTask): Promise<FormatResult> {
  const format = await formatOf(task.type)
  try {
    return { texts: textsOf(format, task) }
  } catch (error) {
    if (!(error instanceof InvalidSchemaError)) throw error
    return { invalid: error.message.slice(0, SENTENCE_LENGTH_MAX) }
  }
}

export const formatTask: Job<FormatTask, FormatResult> = {
  pool: 'schemas',
  module: moduleBeside('format-task.job', import.meta.url),
  run,
}

function textsOf(format: SchemaFormat, task: FormatTask): string[] {
  if (task.task === 'canonical') return [format.canonical(task.source, task.normalize)]
  if (task.task !== 'compare') return [format[task.task]?.(task.source) ?? task.source.text]
  const found = format.compare(task)
  const shown = found.slice(0, SENTENCES_MAX).map((each) => sentenceOf(each).slice(0, SENTENCE_LENGTH_MAX))
  return found.length > shown.length ? [...shown, 'There are more problems than these.'] : shown
}
