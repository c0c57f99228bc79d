import { Option } from 'commander'
import { plural } from '@millrace/base'
import type { Job, ListJobsOptions } from '@millrace/consumer-client'
import { truncateText } from '../dead-letters/dead-letter-text.ts'
import { integerParser } from '../options/options.ts'
import {
  addDecodingOptions,
  addRegistryOptions,
  type RecordSchemaOptions,
} from '../options/registry-options.ts'
import { defineCommand } from '../program/command.ts'
import { type DecodedRecord, RecordDecoding } from '../records/record-decoding.ts'
import {
  appendDecodedField,
  formatTimestamp,
  toPrintableText,
  toPrintedRecord,
  toReadableRecord,
} from '../records/record-format.ts'
import { toEscapedJson } from '../terminal/escaped-json.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends RecordSchemaOptions {
  readonly state: ListJobsOptions['state']
  readonly id?: string
  readonly max: number
}

const JOBS_MAX = 10_000
const KEY_CHARACTERS_MAX = 24
const TEXT_CHARACTERS_MAX = 48

export default defineCommand<Options>({
  examples: [
    'millrace queue jobs mailer mails --state active',
    'millrace queue jobs mailer mails --id mails/0/42 --output json',
  ],

  configure(command) {
    command
      .argument('<group>', "the workers' share group")
      .argument('<topic>', 'topic of the jobs')
      .addOption(
        new Option('--state <state>', 'list the jobs in this state')
          .choices(['waiting', 'active', 'delayed'])
          .default('waiting'),
      )
      .addOption(new Option('--id <id>', 'only the job with this id, in any state').conflicts('state'))
      .option(
        '--max <count>',
        'list this many, oldest first; in JSON, one on each line',
        integerParser(1, JOBS_MAX),
        50,
      )
    addRegistryOptions(addDecodingOptions(command))
  },

  async run({ args: [group = '', topic = ''], options, output, signal }) {
    const { state, id, max } = options
    const [{ withAdmin }, { withConsumer }, { requireQueue }, { warnOfUnwrittenDeadLetters }] =
      await Promise.all([
        import('../connection/client-session.ts'),
        import('../connection/consumer-session.ts'),
        import('../groups/named-queue.ts'),
        import('../dead-letters/unwritten-dead-letters.ts'),
      ])
    await requireQueue(options, { group, topic }, output)
    const call = { signal, timeoutMs: options.timeout }
    const jobs = await withConsumer(options, async (consumer) => {
      const queue = consumer.jobs(topic, { group })
      if (id === undefined) return await queue.list({ ...call, state, limit: max })
      const job = await queue.get(id, call)
      return job === null ? [] : [job]
    })
    using decoding = new RecordDecoding(options, output)
    const decode = await decoding.prepareDecoder(topic, jobs)
    const time = jobs[0]?.state === 'delayed' ? 'DUE' : 'ADDED'
    if (output.format === 'json') for (const job of jobs) await output.write(`${toJson(job, decode(job))}\n`)
    else if (jobs.length > 0)
      output.printResult(null, () =>
        formatTable(
          ['ID', 'STATE', time, 'FAILURES', 'KEY', 'VALUE', 'LAST ERROR'].map((title) => ({ title })),
          jobs.map((job) => toRow(job, decode(job))),
        ),
      )
    if (jobs.length === 0)
      output.info(id === undefined ? `no job of ${topic} is ${state}` : `no unfinished job has the id ${id}`)
    else if (jobs.length === max && id === undefined)
      output.info(`these are the first ${plural(max, 'job')}: \`millrace queue list\` counts all`)
    if (jobs.some((job) => job.state === 'unknown'))
      output.warn('a broker does not report the states of jobs, so some of these may be active or finished')
    if (state === 'waiting' && id === undefined)
      await withAdmin(options, (admin) =>
        warnOfUnwrittenDeadLetters(admin, { options, output, signal }, [group]),
      )
  },
})

function printedRecordOf({ key, value, headers, timestamp }: Job): ReturnType<typeof toPrintedRecord> {
  return toPrintedRecord({ key, value, headers, offset: -1, timestamp })
}

function toJson(job: Job, decoded: DecodedRecord): string {
  const { id, state, timestamp, failedAttempts, lastError, dueAt, schedule } = job
  const { key, value, headers } = printedRecordOf(job)
  const fields = { id, state, timestamp, failedAttempts, lastError, dueAt, schedule, key, value, headers }
  return appendDecodedField(toEscapedJson(fields), decoded)
}

function toRow(job: Job, decoded: DecodedRecord): string[] {
  const { id, state, timestamp, dueAt, failedAttempts, lastError } = job
  const { key, value } = toReadableRecord(printedRecordOf(job), decoded)
  return [
    id,
    state,
    formatTimestamp(dueAt ?? timestamp).replace(/\.\d+Z$/, 'Z'),
    String(failedAttempts),
    truncateText(toPrintableText(key), KEY_CHARACTERS_MAX),
    truncateText(toPrintableText(value), TEXT_CHARACTERS_MAX),
    lastError === null ? '-' : truncateText(`${lastError.name}: ${lastError.message}`, TEXT_CHARACTERS_MAX),
  ]
}
