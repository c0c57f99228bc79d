/** Parses or compares schemas for the registry, in a job thread. */
import { type Job, siblingModuleUrl } from '@millrace/base'
import type { FormatResult, FormatTask } from '@millrace/registry'
import { loadFormat } from './load-format.ts'
import { InvalidSchemaError, type SchemaFormat, formatIncompatibility } from './schema-format.ts'

const MESSAGES_MAX = 20
const MESSAGE_LENGTH_MAX = 2000

export default async function run(task: FormatTask): Promise<FormatResult> {
  const format = await loadFormat(task.type)
  try {
    return { texts: executeTask(format, task) }
  } catch (error) {
    if (!(error instanceof InvalidSchemaError)) throw error
    return { invalid: error.message.slice(0, MESSAGE_LENGTH_MAX) }
  }
}

export const formatTask: Job<FormatTask, FormatResult> = {
  pool: 'schemas',
  module: siblingModuleUrl('format-task.job', import.meta.url),
  run,
}

function executeTask(format: SchemaFormat, task: FormatTask): string[] {
  if (task.task === 'canonical') return [format.canonical(task.source, task.normalize)]
  if (task.task === 'load') return []
  if (task.task !== 'compare' && task.task !== 'defaults')
    return [format[task.task]?.(task.source) ?? task.source.text]
  const found =
    task.task === 'compare'
      ? format.compare(task)
      : format.checkDefaults(task.source).filter(({ rule }) => rule === 'INVALID_DEFAULT')
  const shown = found
    .slice(0, MESSAGES_MAX)
    .map((each) => formatIncompatibility(each).slice(0, MESSAGE_LENGTH_MAX))
  return found.length > shown.length ? [...shown, 'There are more problems than these.'] : shown
}
