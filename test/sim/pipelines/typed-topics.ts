/** The topics of a seed with their serdes, for one process. The test knows a key as text, such as `k3`, whatever its serde. */
import { crc32 } from 'node:zlib'
import { json, type Serde, string, topic, type Topic } from '@millrace/client'
import { SchemaRegistry } from '@millrace/schemas'
import type { KeySerde } from './flow.ts'
import type { PipelinePlan } from './pipeline-plan.ts'
import type { Value } from './step-logic.ts'

export type Key = string | { readonly id: string }

const SERDES = { string: ['string'], mixed: ['string', 'json', 'avro'], record: ['json', 'avro'] } as const

export class TypedTopics {
  readonly #plan: PipelinePlan
  readonly #prefix: string
  readonly #registry = new SchemaRegistry()
  readonly #topics = new Map<string, Topic<Key, Value>>()

  /** @param prefix begins the names of the topics that runs write */
  constructor(plan: PipelinePlan, prefix: string) {
    this.#plan = plan
    this.#prefix = prefix
  }

  isProduced(name: string): boolean {
    return this.#plan.sources.includes(name) || this.#plan.tables.includes(name)
  }

  get(name: string): Topic<Key, Value> {
    if (!this.#topics.has(name)) {
      const key = this.createSerde(this.keySerdeOf(name), name)
      this.#topics.set(
        name,
        topic(this.isProduced(name) ? name : this.#prefix + name, { key, value: json<Value>() }),
      )
    }
    return this.#topics.get(name)!
  }

  keySerdeOf(name: string): KeySerde {
    const serdes = SERDES[this.#plan.keys]
    return serdes[(crc32(name + this.#plan.seed) % 1009) % serdes.length]!
  }

  /** As with captured tables, each owner's Avro record has a schema id of its own. */
  createSerde(serde: KeySerde, owner: string): Serde<Key> {
    if (serde !== 'avro') return serde === 'json' ? json<Key>() : (string() as Serde<Key>)
    if (this.#plan.keys !== 'record') return this.#registry.avro('string') as Serde<Key>
    return this.#registry.avro({
      type: 'record',
      name: 'Key',
      namespace: owner,
      fields: [{ name: 'id', type: 'string' }],
    }) as Serde<Key>
  }

  keyOf(text: string): Key {
    return this.#plan.keys === 'record' ? { id: text } : text
  }

  /** A key of the wrong type has no text that the plain computation expects. */
  textOf(key: Key): string {
    return this.#plan.keys === 'record' ? String((key as { id?: string }).id) : (key as string)
  }
}
