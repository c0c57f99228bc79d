/** Connects the schema registry to the shards. Its code loads at the first call, so a cluster without schemas pays nothing. */
import { routeDialler } from '@millrace/net'
import type { RegistryResponse } from '@millrace/registry'
import type {
  AppendOutcome,
  BrokerRegistryCall,
  SchemasAppendRequest,
  SchemasPosition,
  SchemasReadResult,
  SubjectIds,
} from '../context/registry-calls.ts'
import type { RegistryDriver, RegistryDriverOptions } from '../registry/registry-driver.ts'
import type { ShardSlot } from './shard-slot.ts'

type LazyRegistryOptions = Omit<RegistryDriverOptions, 'read' | 'append' | 'dialNode'>
type DriverModule = typeof import('../registry/registry-driver.ts')

let loaded: DriverModule | undefined
let starts = 0

async function loadDriverModule(): Promise<DriverModule> {
  return (loaded ??= await import('../registry/registry-driver.ts'))
}

/** Loads the schema registry's code in advance, because a dynamic import may never finish under simulated time. */
export async function preloadRegistry(): Promise<void> {
  await (await loadDriverModule()).preloadFormats()
}

/** How many registries this thread has started on demand. The simulator uses it to diagnose a missing preload. */
export function registryStarts(): number {
  return starts
}

export class LazyRegistry {
  readonly #options: LazyRegistryOptions
  readonly #slots: readonly ShardSlot[]
  #driver: RegistryDriver | null = null
  #isClosed = false

  constructor(options: LazyRegistryOptions, slots: readonly ShardSlot[]) {
    this.#options = options
    this.#slots = slots
  }

  async call(call: BrokerRegistryCall): Promise<RegistryResponse> {
    return await (await this.#getOrStartDriver()).call(call)
  }

  async idsOf(subject: string): Promise<SubjectIds | null> {
    return await (await this.#getOrStartDriver()).idsOf(subject)
  }

  close(): void {
    this.#isClosed = true
    this.#driver?.close()
  }

  async #getOrStartDriver(): Promise<RegistryDriver> {
    const { env, config } = this.#options
    if (this.#driver === null) starts++
    const { RegistryDriver: Driver } = await loadDriverModule()
    this.#driver ??= new Driver({
      ...this.#options,
      dialNode: routeDialler(env, config.security?.brokers),
      read: (position) => this.#read(position),
      append: (append) => this.#append(append),
    })
    if (this.#isClosed) this.#driver.close()
    return this.#driver
  }

  #servingSlots(): ShardSlot[] {
    return this.#isClosed ? [] : this.#slots.filter(({ isServing }) => isServing)
  }

  async #read(position: SchemasPosition): Promise<SchemasReadResult> {
    const read = await this.#servingSlots()[0]?.callUnqueued((shard) => shard.readSchemas(position))
    return read ?? { kind: 'failed', reason: 'this broker is not serving' }
  }

  /** Writes are rare, so this simply tries each shard until it finds the leader. */
  async #append(append: SchemasAppendRequest): Promise<AppendOutcome> {
    for (const slot of this.#servingSlots()) {
      const result = await slot.callUnqueued(async (shard) => ({
        outcome: await shard.appendSchemas(append),
      }))
      if (result === null) return { kind: 'unknown', reason: `shard ${slot.index} died` }
      if (result.outcome !== null) return result.outcome
    }
    return { kind: 'refused', reason: 'this broker no longer leads it' }
  }
}
