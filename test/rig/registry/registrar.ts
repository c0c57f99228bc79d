/** One client that registers, deletes and reads schemas at random, and writes to a topic that insists on them. */
import type { Rng } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import type { Producer } from '@millrace/producer-client'
import { INSISTING_SUBJECT, INSISTING_TOPIC, type Registration, type RegistryBook } from './registry-book.ts'
import { amountOf, framed, order, part, type SubjectVersion, type TestSchema } from './test-schemas.ts'

interface Answer {
  readonly status: number
  readonly body: string
}

/** Makes one attempt. @returns null if no answer came */
export type RegistryCall = (request: { method: string; path: string; body: string }) => Promise<Answer | null>

export const NEW_INSISTING_TOPIC = {
  name: INSISTING_TOPIC,
  partitions: 3,
  replicationFactor: 3,
  configs: { 'confluent.value.schema.validation': 'true', 'min.insync.replicas': '2' },
}

/** Versions of the first subject are only deleted softly. */
const CHURNED = ['soft', 'hard-0', 'hard-1']
const SUBJECTS = ['kept-0', 'kept-1', ...CHURNED]

export class Registrar {
  readonly #book: RegistryBook
  readonly #call: RegistryCall
  readonly #rng: Rng

  constructor(book: RegistryBook, call: RegistryCall, rng: Rng) {
    this.#book = book
    this.#call = call
    this.#rng = rng
  }

  /** @param producer null for a client that writes no records */
  step(producer: Producer | null): Promise<unknown> {
    const choice = this.#rng.below(10)
    if (producer !== null && choice < 6) return this.produce(producer, choice < 4)
    if (choice < 3) {
      const amount = this.#oneOf([null, 'int', 'string'] as const)
      return this.register(this.#oneOf(SUBJECTS), order(this.#serial(), amount))
    }
    if (choice === 3) return this.#refer()
    if (choice === 4) return this.#deleteSome()
    const { registrations } = this.#book
    const known = choice < 8 ? registrations.at(-1) : registrations[this.#rng.below(registrations.length + 1)]
    return known === undefined ? Promise.resolve() : this.read(known)
  }

  /** @param target what the schema refers to. @returns null unless it was acknowledged */
  async register(subject: string, schema: TestSchema, target?: Registration): Promise<Registration | null> {
    const book = this.#book
    const askedAt = book.tick()
    const answer = await this.#ask('POST', `/subjects/${subject}/versions`, schema)
    if (answer === null) return null
    if (answer.status === 200) {
      const { id, version } = JSON.parse(answer.body) as SubjectVersion
      const registration = { ...schema, subject, id, version, askedAt }
      book.onRegistered(registration)
      return registration
    }
    if (answer.status === 409 && amountOf(schema) !== null) book.counts.incompatible++
    else if (target === undefined || book.isLive(target))
      book.violate('good-schema-taken', `${subject} refuses ${schema.schema}: ${answer.body}`)
    return null
  }

  /** @param version null deletes the subject. @returns whether it was acknowledged */
  async delete(subject: string, version: number | null, isPermanent: boolean): Promise<boolean> {
    const onOutcome = this.#book.beginDeletion(subject, version, isPermanent)
    const path = `/subjects/${subject}${version === null ? '' : `/versions/${version}`}`
    const answer = await this.#ask('DELETE', `${path}?permanent=${isPermanent}`)
    if (answer !== null) onOutcome(answer.status === 200)
    return answer?.status === 200
  }

  async read(known: Registration, by = this.#oneOf(['id', 'version', 'schema'] as const)): Promise<void> {
    const book = this.#book
    const { id, subject, version, schema, references = [] } = known
    const answer = await (by === 'schema'
      ? this.#ask('POST', `/subjects/${subject}`, { schema, references })
      : this.#ask('GET', by === 'id' ? `/schemas/ids/${id}` : `/subjects/${subject}/versions/${version}`))
    if (answer === null) return
    book.counts.read++
    const found = JSON.parse(answer.body) as SubjectVersion
    if (answer.status === 200) return by === 'id' ? book.onSchema(id, found) : book.onVersion(found)
    if (by === 'id' ? book.keepsId(known) : book.isLive(known))
      book.violate(
        'acknowledged-is-found',
        `${subject}/${version} with id ${id}, asked by ${by}: ${answer.body}`,
      )
  }

  /** Registers a schema, in the topic's subject or in another, and sends a record with its id at once. */
  async produce(producer: Producer, isGood: boolean): Promise<void> {
    const book = this.#book
    const known = await (isGood
      ? this.register(INSISTING_SUBJECT, order(this.#serial()))
      : this.register('foreign', part(this.#serial())))
    if (known === null) return
    const serial = book.tick()
    const partition = this.#rng.below(NEW_INSISTING_TOPIC.partitions)
    try {
      await producer.send(INSISTING_TOPIC, { partition, value: framed(known.id, serial) })
      book.records.push(serial)
      book.counts.stored++
      if (!isGood) book.violate('no-foreign-id', `a record with id ${known.id} was acknowledged`)
    } catch (error) {
      if (!(error instanceof MillraceError)) throw error
      if (error.code !== 'INVALID_RECORD') book.counts.unanswered++
      else if (isGood) book.violate('good-id-taken', error.message)
      else book.counts.refused++
    }
  }

  /** The live versions; null if no answer came. */
  async list(): Promise<SubjectVersion[] | null> {
    const answer = await this.#ask('GET', '/schemas?limit=-1')
    return answer && (JSON.parse(answer.body) as SubjectVersion[])
  }

  /** Sometimes lets the reference race with the deletion of its target. */
  async #refer(): Promise<void> {
    const serial = this.#serial()
    const target = await this.register(`part-${serial}`, part(serial))
    if (target === null) return
    const { subject, version } = target
    await Promise.all([
      this.register(this.#oneOf(SUBJECTS), order(serial, null, [{ name: 'Part', subject, version }]), target),
      this.#rng.below(2) === 0 ? this.delete(subject, version, false) : Promise.resolve(),
    ])
  }

  async #deleteSome(): Promise<void> {
    const subject = this.#oneOf(CHURNED)
    const last = this.#book.registrations.findLast((each) => each.subject === subject)
    const version = last === undefined || this.#rng.below(4) === 0 ? null : last.version
    await this.delete(subject, version, false)
    if (subject !== CHURNED[0] && this.#rng.below(3) > 0) await this.delete(subject, version, true)
  }

  /** @returns null if the outcome is unknown */
  async #ask(method: string, path: string, body?: TestSchema): Promise<Answer | null> {
    const answer = await this.#call({ method, path, body: body === undefined ? '' : JSON.stringify(body) })
    if (answer !== null && answer.status < 500) return answer
    this.#book.counts.unanswered++
    return null
  }

  /** Draws from a window that moves slowly, so clients often register the same schema at the same time. */
  #serial(): number {
    return Math.floor(this.#book.registrations.length / 8) + this.#rng.below(3)
  }

  #oneOf<T>(choices: readonly T[]): T {
    return choices[this.#rng.below(choices.length)]!
  }
}

export async function insistingValues(consumer: Consumer): Promise<Buffer[]> {
  const places = Array.from(
    { length: NEW_INSISTING_TOPIC.partitions },
    (_, partition) => ({ topic: INSISTING_TOPIC, partition, from: 'earliest', until: 'end' }) as const,
  )
  const values: Buffer[] = []
  for await (const { value } of consumer.assign(places)) values.push(Buffer.from(value!))
  return values
}
