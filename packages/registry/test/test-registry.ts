/** The core with a log in memory. A schema is a list of words, and a reader needs all words of its writer. */
import {
  decodeRecord,
  encodeRecord,
  RegistryError,
  RegistryImage,
  routeCall,
  sortedJson,
} from '../src/index.ts'
import type { EncodedRecord, FormatResult, FormatTask, CallerPermissions } from '../src/index.ts'

const wordsOf = (text: string) => text.trim().split(/\s+/)

function format(task: FormatTask): FormatResult {
  if (task.task === 'load') return { texts: [] }
  if (task.task === 'defaults')
    return { texts: wordsOf(task.source.text).filter((word) => word === 'bad-default') }
  if (task.task === 'serialized' || task.task === 'inlined')
    return { texts: [[...task.source.imports, task.source].map(({ text }) => text).join('|')] }
  if (task.task === 'canonical') {
    const words = wordsOf(task.source.text)
    return words.includes('!')
      ? { invalid: 'it shouts' }
      : { texts: [(task.normalize ? words.sort() : words).join(' ')] }
  }
  const [reader, writer] = task.direction === 'BACKWARD' ? [task.newer, task.older] : [task.older, task.newer]
  const lacking = wordsOf(writer.text).filter((word) => !wordsOf(reader.text).includes(word))
  return { texts: lacking.map((word) => `${task.policy} lacks ${word}.`) }
}

export class TestRegistry {
  readonly log: EncodedRecord[] = []
  readonly image = new RegistryImage(({ schemaType, schema, references, metadata }) =>
    sortedJson([schemaType, schema, references, metadata]),
  )
  /** Such as `Describe orders`; null allows everything. */
  granted: string[] | null = null
  tasks = 0
  validatesDefaults = true
  idsSkipped = 0

  append(records: readonly EncodedRecord[]): this {
    this.log.push(...records)
    for (const { key, value } of records) this.image.replay(decodeRecord(key, value))
    return this
  }

  compacted(): TestRegistry {
    const last = new Map(this.log.map((record) => [record.key, record]))
    return new TestRegistry().append(
      this.log.filter((record) => last.get(record.key) === record && record.value !== null),
    )
  }

  call(line: string, body?: unknown) {
    const [method, path] = line.split(' ') as [string, string]
    const rights: CallerPermissions = {
      allows: (operation, topic) => this.granted?.includes(`${operation} ${topic}`) ?? true,
      onDenied: () => {},
    }
    try {
      const text = typeof body === 'string' ? body : (JSON.stringify(body) ?? '')
      const deciding = routeCall({ method, path, body: text }).decide({
        image: this.image,
        takesOver: true,
        validatesDefaults: this.validatesDefaults,
        idsSkipped: this.idsSkipped,
        rights,
        listLengthMax: 10_000,
      })
      let step = deciding.next()
      for (; step.done !== true; this.tasks++) step = deciding.next(format(step.value.task))
      this.append(step.value.records.map(encodeRecord))
      return path.endsWith('/schema') ? step.value.body : JSON.parse(step.value.body)
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      return JSON.parse(error.response.body)
    }
  }

  code(line: string, body?: unknown): number {
    return this.call(line, body).error_code ?? 200
  }

  /** @returns the id, or the error's code */
  register(subject: string, schema: string, more: object = {}): number {
    const answer = this.call(`POST /subjects/${encodeURIComponent(subject)}/versions`, { schema, ...more })
    return answer.error_code ?? answer.id
  }
}

export const using = (...subjects: string[]) => ({
  references: subjects.map((subject) => ({ name: subject, subject, version: 1 })),
})
