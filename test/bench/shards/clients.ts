/** The same three loads through librdkafka, Kafka's Java client and ours. All write with `acks=all` and 5 ms linger. */
import { join } from 'node:path'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { NEWEST_KAFKA } from '../../rig/java.ts'
import { compiled, jsonOf } from '../../rig/system.ts'
import type { Target } from '../cluster-target.ts'
import { JavaProcess } from '../java-process.ts'
import { ageMs, pace, type PacedLoad, type PacedResult, pacedResultOf } from '../paced-load.ts'

export interface Topic {
  readonly target: Target
  readonly name: string
}

/** Each of `connections` clients writes or reads `records`, in all partitions. */
interface UnpacedLoad extends Omit<PacedLoad, 'rate'> {
  readonly connections: number
}

export interface LoadClient extends AsyncDisposable {
  write(topic: Topic, load: UnpacedLoad): Promise<unknown>
  /** From the beginning. */
  read(topic: Topic, load: UnpacedLoad): Promise<unknown>
  /** @param readPartitions how many partitions the reader follows; those that the load doesn't write to must be empty */
  paced(topic: Topic, load: PacedLoad, readPartitions: number): Promise<PacedResult>
}

function wordsOf({ target, name }: Topic, { records, bytes, partitions }: Omit<PacedLoad, 'rate'>): string[] {
  return [target.client.bootstrap, name, ...[records, bytes, partitions].map(String)]
}

function onEachConnection({ connections }: UnpacedLoad, client: () => Promise<unknown>): Promise<unknown> {
  return Promise.all(Array.from({ length: connections }, client))
}

function librdkafka(): LoadClient {
  const [unpaced, paced] = [compiled('load'), compiled('paced')]
  return {
    write: (topic, load) =>
      onEachConnection(load, () => jsonOf([unpaced, 'produce', ...wordsOf(topic, load), 'acks', 'all'])),
    read: (topic, load) =>
      onEachConnection(load, () => jsonOf([unpaced, 'consume', ...wordsOf(topic, load)])),
    paced(topic, load, readPartitions) {
      const words = [...wordsOf(topic, load), String(load.rate), 'read.partitions', String(readPartitions)]
      return jsonOf([paced, ...words], undefined, (text) => {
        if (text.includes('paced: sending')) load.onStart?.()
      })
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

function java(): LoadClient {
  const jvm = new JavaProcess(join(import.meta.dirname, 'RecordLoad.java'), NEWEST_KAFKA, 3000)
  return {
    write: (topic, load) => jvm.ask(['write', ...wordsOf(topic, load), load.connections]),
    read: (topic, load) => jvm.ask(['read', ...wordsOf(topic, load), load.connections]),
    async paced(topic, load, readPartitions) {
      await jvm.ask(['paced', ...wordsOf(topic, load), load.rate, readPartitions])
      load.onStart?.()
      return pacedResultOf(...(await jvm.nextResponse<[number[], number[]]>()))
    },
    [Symbol.asyncDispose]: () => jvm[Symbol.asyncDispose](),
  }
}

/** Runs in the benchmark's own process. */
function millrace(): LoadClient {
  return {
    write: ({ target, name }, load) =>
      onEachConnection(load, async () => {
        await using producer = new Producer(target.client)
        const value = Buffer.alloc(load.bytes, 'x')
        function* messages() {
          for (let index = 0; index < load.records; index++)
            yield { value, partition: index % load.partitions }
        }
        await producer.sendMany(name, messages())
      }),
    read: ({ target, name }, load) =>
      onEachConnection(load, async () => {
        await using consumer = new Consumer(target.client)
        let count = 0
        for await (const batch of consumer.read(name, { from: 'earliest', until: 'end' }).batches())
          count += batch.endOffset - batch.firstOffset
        if (count !== load.records) throw new Error(`${name} has ${count} records, not ${load.records}`)
      }),
    paced: ownPaced,
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

async function ownPaced(
  { target, name }: Topic,
  load: PacedLoad,
  readPartitions: number,
): Promise<PacedResult> {
  await using producer = new Producer({ ...target.client, lingerMs: 5 })
  await using consumer = new Consumer(target.client)
  // The load begins once the reader has read an empty record from each partition, because many partitions are slow to start.
  const from = new Map<number, number>()
  await Promise.all(
    Array.from({ length: load.partitions }, async (_, partition) => {
      from.set(partition, (await producer.send(name, { value: null, partition })).offset)
    }),
  )
  const [readMs, acknowledgedMs]: [number[], number[]] = [[], []]
  const reading = Promise.withResolvers<void>()
  const read = async (): Promise<void> => {
    const partitions = Array.from({ length: readPartitions }, (_, partition) => partition)
    let emptyRecords = 0
    for await (const { value } of consumer.read(name, { from, partitions })) {
      if (value === null && ++emptyRecords === load.partitions) reading.resolve()
      if (value !== null && readMs.push(ageMs(value)) === load.records) return
    }
  }
  const write = async (): Promise<void> => {
    const sends: Promise<unknown>[] = []
    await reading.promise
    await pace(load, (value, partition) => {
      sends.push(producer.send(name, { value, partition }).then(() => acknowledgedMs.push(ageMs(value))))
    })
    await Promise.all(sends)
  }
  await Promise.all([read(), write()])
  return pacedResultOf(readMs, acknowledgedMs)
}

export const CLIENTS = new Map(Object.entries({ librdkafka, java, millrace }))
