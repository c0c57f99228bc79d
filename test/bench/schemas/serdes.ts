/** The CPU time of each serde beside that of an earlier commit. Both run in this thread, and take turns in each round. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Client from '@millrace/client'
import type * as Schemas from '@millrace/schemas'
import { startEmbeddedServer } from '@millrace/server'
import { root } from '../../rig/broker-process.ts'
import { compiledCheckout } from '../../rig/installed-main.ts'
import { Samples, short } from '../samples.ts'
import { check } from '../verdict.ts'
import { type Format, formatsOf, otherJsonFormatsOf } from './formats.ts'

/** A turn is short, so that both commits meet the same state of the machine. */
const TURN_RECORDS = 2000
const TURNS_PER_ROUND = 10
const WAIT = { signal: new AbortController().signal, onFailure: console.error }

type Loads = Record<'encode' | 'decode', () => void>

export async function measureSerdes(commit: string, rounds: number, names: RegExp): Promise<void> {
  const checkouts = { [commit]: compiledCheckout(commit), now: root }
  await using broker = await startEmbeddedServer({ schemaRegistry: true })
  using stack = new DisposableStack()
  const serdes = new Map<string, [version: string, Loads][]>()
  for (const [version, checkout] of Object.entries(checkouts)) {
    const load = (name: string): Promise<unknown> =>
      import(pathToFileURL(join(checkout, `packages/${name}/src/index.ts`)).href)
    const client = (await load('client')) as typeof Client
    const registry = new ((await load('schemas')) as typeof Schemas).SchemaRegistry()
    const cluster = stack.adopt(new client.Cluster({ bootstrap: broker.bootstrap }), (each) => each.close())
    for (const format of [...formatsOf(registry), ...otherJsonFormatsOf(registry, client.json)])
      if (names.test(format.name)) {
        const loads = await loadsOf(client, cluster, format)
        serdes.set(format.name, [...(serdes.get(format.name) ?? []), [version, loads]])
      }
  }
  console.log(`\nCPU ns for each record, at ${commit} and now, and the median ratio of their turns`)
  for (const [name, versions] of serdes) {
    const samples = takeTurns(versions, rounds)
    const figures = ['encode', 'decode'].map((load) => {
      const [before, now] = [commit, 'now'].map((version) => short(samples.median(version, load)).padStart(5))
      return `${load} ${before} ${now}  ${samples.medianRatio('now', commit, load).toFixed(2)}×`
    })
    console.log(`  ${name.padEnd(24)}  ${figures.join('    ')}`)
  }
}

function takeTurns(versions: readonly [string, Loads][], rounds: number): Samples {
  const samples = new Samples()
  // The first round warms the compiler.
  for (let turn = -TURNS_PER_ROUND; turn < rounds * TURNS_PER_ROUND; turn += 1)
    for (const load of ['encode', 'decode'] as const)
      for (const [version, loads] of turn % 2 === 0 ? versions : versions.toReversed()) {
        const cpu = process.cpuUsage()
        loads[load]()
        const { user, system } = process.cpuUsage(cpu)
        if (turn >= 0) samples.add(version, { [load]: ((user + system) * 1000) / TURN_RECORDS })
      }
  return samples
}

/** Takes the steps that our producer and consumer take for a batch. */
async function loadsOf(
  client: typeof Client,
  cluster: Client.Cluster,
  format: Pick<Format, 'name' | 'serde' | 'order'>,
): Promise<Loads> {
  const site = { cluster, topic: format.name.replaceAll(/\W/g, '-'), field: 'value' } as const
  const registration = client.registrationOf(format.serde)
  const writer = registration?.writerAt(site)
  await writer?.lookUp(WAIT)
  const writing = writer?.serde ?? format.serde
  const orders = Array.from({ length: TURN_RECORDS }, (_, index) => format.order(index + 1) as never)
  const batch = Buffer.alloc(4096)
  const encode = (order: never): Uint8Array | string => {
    void writing.validation?.check(order)
    const encoded = (writing.validation ?? writing).encode(order)!
    writer?.stamp(encoded as Uint8Array)
    if (typeof encoded === 'string') batch.write(encoded)
    else batch.set(encoded)
    return encoded
  }
  const stored = orders.map((order) => Buffer.from(encode(order)))
  const reader = registration?.readerAt(site)
  reader?.note(stored[0]!, 0, stored[0]!.length, null)
  await reader?.lookUp(WAIT)
  const reading = reader?.serdeFor(null) ?? format.serde
  return {
    encode() {
      for (const order of orders) encode(order)
    },
    decode() {
      let sum = 0
      for (const bytes of stored) sum += (reading.decode(bytes) as { id: number }).id
      check(sum === (TURN_RECORDS * (TURN_RECORDS + 1)) / 2, `the ids that ${format.name} decodes are wrong`)
    },
  }
}
