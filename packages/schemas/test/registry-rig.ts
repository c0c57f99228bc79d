/** Real clients on a simulated broker, with a small registry that a test can break and watch. */
import { BaseCluster } from '@millrace/client'
import type { ClientEvent, ClientOptions } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { simulate } from '@millrace/testkit'
import type { Simulation } from '@millrace/testkit'
import { onTestFinished, vi } from 'vitest'
import type { RegistryResponse, RegistryRequest } from '../src/registry-transport.ts'

export const GUID = '00112233-4455-6677-8899-aabbccddeeff'
export const DOWN: RegistryResponse = { status: 503, body: '' }

export function refusal(code: number): RegistryResponse {
  return {
    status: Number(String(code).slice(0, 3)),
    body: JSON.stringify({ error_code: code, message: 'no' }),
  }
}

class FakeRegistry {
  readonly requests: string[] = []
  /** What every request meets instead of the registry. */
  fault: RegistryResponse | Error | 'silence' | null = null
  firstId = 1
  latencyMs = 1
  /** The first also has the GUID. */
  readonly #schemas: string[] = []

  async answer({ method, path, body }: RegistryRequest): Promise<RegistryResponse> {
    this.requests.push(`${method} ${path}`)
    await new Promise((resolve) => this.fault !== 'silence' && setTimeout(resolve, this.latencyMs))
    if (this.fault instanceof Error) throw this.fault
    if (this.fault !== null && this.fault !== 'silence') return this.fault
    if (method === 'GET') {
      const schema = this.#schemas[path.endsWith(GUID) ? 0 : Number(path.split('/')[3]) - this.firstId]
      return schema === undefined ? refusal(40_403) : { status: 200, body: schema }
    }
    if (path.includes('/versions') && !this.#schemas.includes(body)) this.#schemas.push(body)
    const index = this.#schemas.indexOf(body)
    return index < 0 ? refusal(40_401) : { status: 200, body: `{"id":${this.firstId + index},"version":1}` }
  }
}

export interface Rig {
  readonly sim: Simulation
  readonly fake: FakeRegistry
  readonly options: ClientOptions
  readonly producer: Producer
  /** It is in the group `g`. */
  readonly consumer: Consumer
  readonly warnings: string[]
  readonly events: ClientEvent[]
}

/** The topics `in` and `out` exist, with one partition each. */
export async function withRig(test: (rig: Rig) => Promise<void>): Promise<void> {
  const fake = new FakeRegistry()
  const calls = vi
    .spyOn(BaseCluster.prototype, 'callRegistry')
    .mockImplementation((request) => fake.answer(request as RegistryRequest))
  onTestFinished(() => calls.mockRestore())
  await simulate({ seed: 1 }, async (sim) => {
    for (const name of ['in', 'out']) await sim.createTopic(name, { partitions: 1 })
    const warnings: string[] = []
    const events: ClientEvent[] = []
    const log = { debug() {}, info() {}, error() {}, warn: (_: object, text: string) => warnings.push(text) }
    const options = {
      bootstrap: sim.bootstrap,
      log,
      onEvent: (event: ClientEvent) => void events.push(event),
    }
    await using producer = new Producer(options)
    await using consumer = new Consumer({ ...options, group: 'g', maxPollIntervalMs: 50_000 })
    await test({ sim, fake, options, producer, consumer, warnings, events })
  })
}

export function numbered(count: number): { value: { n: number } }[] {
  return Array.from({ length: count }, (_, n) => ({ value: { n } }))
}
