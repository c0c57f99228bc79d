/** The dynamic configuration of each resource, as unparsed text, at one offset of the metadata log. */
import type { NodeId } from '@millrace/base'
import { PersistentMap } from './persistent-map.ts'

/** Numbers as in Kafka's protocol. */
export const ConfigResourceType = { TOPIC: 2, BROKER: 4, GROUP: 32 } as const
export type ConfigResourceType = (typeof ConfigResourceType)[keyof typeof ConfigResourceType]

/**
 * Resource types under which the controller stores facts about a topic, broker or group, such as its owner or its earlier
 * configuration. Kafka has no such types, and clients can't query them.
 */
export const ConfigHistoryType = { TOPIC: 102, BROKER: 104, GROUP: 106 } as const

/** The entry of a topic's or a group's history that names the principal against whose share of a table it counts. */
export const OWNER_KEY = 'owner'

/** The resource name of the cluster-wide default broker configuration. */
export const ALL_BROKERS = ''

/** Unparsed config values by key. */
export type ConfigEntries = ReadonlyMap<string, string>
const NO_ENTRIES: ConfigEntries = new Map()

export class ConfigsImage {
  static readonly EMPTY = new ConfigsImage(PersistentMap.empty())

  readonly #byResource: PersistentMap<ConfigEntries>

  constructor(byResource: PersistentMap<ConfigEntries>) {
    this.#byResource = byResource
  }

  forTopic(name: string): ConfigEntries {
    return this.forResource(ConfigResourceType.TOPIC, name)
  }

  forBroker(id: NodeId): ConfigEntries {
    return this.forResource(ConfigResourceType.BROKER, String(id))
  }

  forAllBrokers(): ConfigEntries {
    return this.forResource(ConfigResourceType.BROKER, ALL_BROKERS)
  }

  forResource(type: number, name: string): ConfigEntries {
    return this.#byResource.get(resourceKey(type, name)) ?? NO_ENTRIES
  }

  *resources(): IterableIterator<{ type: number; name: string; entries: ConfigEntries }> {
    for (const [key, entries] of this.#byResource.entries()) {
      const colon = key.indexOf(':')
      yield { type: Number(key.slice(0, colon)), name: key.slice(colon + 1), entries }
    }
  }

  /** The underlying map, from which a delta builds the next image. */
  map(): PersistentMap<ConfigEntries> {
    return this.#byResource
  }
}

export function resourceKey(type: number, name: string): string {
  return `${type}:${name}`
}
