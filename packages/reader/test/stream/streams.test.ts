import { compose, PassThrough, Readable, Transform, Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setImmediate } from 'node:timers/promises'
import type { GroupReader, Message, SubscribeOptions } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import type { FakeCluster } from '../../../client/test/fake/fake-cluster.ts'
import { GroupRig } from '../group/group-rig.ts'
import { fill, numbers, take } from '../reader-rig.ts'

type Raw = Buffer | null
type Flights = GroupReader<Raw, Raw>
const map = ({ value }: Message<Raw, Raw>) => String(value)

/** Advances virtual time in steps, with a turn of the real event loop for each, because streams use `process.nextTick`. */
function withRealTurns(cluster: FakeCluster) {
  const advance = async (ms: number, isDone = () => false) => {
    for (let passedMs = 0; passedMs < ms && !isDone(); passedMs += 50) {
      await setImmediate()
      await cluster.advance(50)
    }
  }
  const until = async <Result>(promise: Promise<Result>, limitMs = 10_000) => {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => (isSettled = true))
    await advance(limitMs, () => isSettled)
    expect(isSettled).toBe(true)
    return await promise
  }
  return { advance, until }
}

async function started(options: SubscribeOptions = {}, partitions = 1) {
  const rig = await GroupRig.start(partitions)
  const { cluster } = rig
  for (let partition = 0; partition < partitions; partition++) fill(cluster, 100, partition)
  const warnings: string[] = []
  const quiet = () => undefined
  const warn = (_: object, text: string) => void warnings.push(text)
  const consumer = rig.consumer({ log: { debug: quiet, info: quiet, error: quiet, warn } })
  const after = (ms: number) => new Promise<void>((resolve) => cluster.env.timers.after(ms, resolve))
  const written: unknown[] = []
  /** Takes 50 ms for each chunk, and fails after `limit` chunks. */
  const store = async (chunk: unknown, limit = Infinity) => {
    await after(50)
    if (written.length >= limit) throw new Error('disk full')
    written.push(chunk)
  }
  const sink = (limit?: number) =>
    new Writable({
      objectMode: true,
      write: (chunk, _, done) => void store(chunk, limit).then(() => done(), done),
    })
  const webSink = (limit?: number) => new WritableStream({ write: (chunk) => store(chunk, limit) })
  const reader = consumer.subscribe('flights', options)
  return { rig, cluster: withRealTurns(cluster), consumer, reader, warnings, written, after, sink, webSink }
}

describe('pipeTo', () => {
  it.each(['sink', 'webSink'] as const)('commits exactly what a failing %s has written', async (kind) => {
    const setup = await started()
    const { rig, cluster, reader, written, warnings } = setup
    await expect(cluster.until(reader.pipeTo(setup[kind](3), { map }))).rejects.toThrow('disk full')
    await cluster.until(reader.close())
    expect([written, rig.committed(), warnings]).toEqual([numbers(0, 3), 3, []])
  })

  it('continues with the first unwritten message after a failure, and ends the sink on close', async () => {
    const { rig, cluster, reader, written, sink } = await started()
    await expect(cluster.until(reader.pipeTo(sink(13), { map }))).rejects.toThrow('disk full')
    const second = sink()
    const piping = reader.pipeTo(second, { map })
    await cluster.advance(1000)
    await cluster.until(Promise.all([reader.close(), piping]))
    expect([written, second.writableFinished]).toEqual([numbers(0, rig.committed()!), true])
    expect(written.length).toBeGreaterThan(20)
  })

  it('lets writes be combined, stops at a full buffer, and commits no write that hangs', async () => {
    const { rig, cluster, reader, after } = await started()
    const sizes: number[] = []
    const sink = new Writable({
      objectMode: true,
      highWaterMark: 20,
      writev: (chunks, done) => void (sizes.push(chunks.length) <= 2 && after(10).then(() => done())),
    })
    void reader.pipeTo(sink)
    await cluster.advance(20_000)
    expect([sizes, sink.writableLength, rig.committed()]).toEqual([[1, 19, 1], 20, 20])
  })

  it('hands a partition over only when its writes have ended', async () => {
    const { rig, cluster, reader, written, sink } = await started({}, 2)
    const name = ({ partition, offset }: Message<Raw, Raw>) => `${partition}:${offset}`
    void reader.pipeTo(sink(), { map: name })
    await cluster.advance(5500)
    void rig.consumer().subscribe('flights').pipeTo(sink(), { map: name })
    await cluster.advance(30_000)
    expect([written.length, new Set(written).size, rig.committed(0), rig.committed(1)]).toEqual([
      200, 200, 100, 100,
    ])
  })

  it('stops at a message for which map fails, and leaves out those for which it returns null', async () => {
    const { rig, cluster, reader, written, sink } = await started()
    const piping = reader.pipeTo(sink(), { map: ({ offset }) => Promise.resolve([null, 'a', 'b'][offset]) })
    await expect(cluster.until(piping)).rejects.toThrow('returned undefined')
    await cluster.until(reader.close())
    expect([written, rig.committed()]).toEqual([['a', 'b'], 3])
  })

  it.each([false, true])(
    'commits opened streams only when they have finished (final fails: %s)',
    async (fails) => {
      const { rig, cluster, reader } = await started()
      const hoard = () => new Transform({ transform: (_chunk, _, done) => done() })
      const file = () =>
        new Writable({ write() {}, final: (done) => done(fails ? new Error('upload') : null) })
      const outcome = reader.pipeTo(() => [hoard(), file()], { map, rotateMs: 20_000 }).catch(String)
      await cluster.advance(15_000)
      expect(rig.committed()).toBe(0)
      await cluster.advance(15_000)
      expect(rig.committed()).toBe(fails ? 0 : 100)
      await cluster.until(reader.close())
      expect(await cluster.until(outcome)).toBe(fails ? 'Error: upload' : undefined)
    },
  )

  it('ends opened streams before their partitions are revoked', async () => {
    const { rig, cluster, reader } = await started()
    const piping = reader.pipeTo(() => new Writable({ write: (_chunk, _, done) => done() }), { map })
    await cluster.advance(1000)
    await cluster.until(Promise.all([reader.close(), piping]), 1000)
    expect(rig.committed()).toBe(100)
  })

  it.each(['sink', 'webSink'] as const)('works without a group, and can leave a %s open', async (kind) => {
    const setup = await started()
    const { cluster, consumer, written } = setup
    const sink = setup[kind]()
    for (const [from, until] of [
      [0, 5],
      [5, 9],
    ] as const) {
      const reader = consumer.read('flights', { from: { offset: from }, until: { offset: until } })
      await cluster.until(reader.pipeTo(sink, { map, end: false }))
    }
    expect(written).toEqual(numbers(0, 9))
  })

  it('rejects a sink that only passes its data on', async () => {
    const { cluster, reader, sink } = await started()
    for (const last of [new PassThrough(), compose(new PassThrough(), sink())])
      await expect(cluster.until(reader.pipeTo(last))).rejects.toThrow('must know the last stream')
  })
})

async function* passOn<Item>(items: AsyncIterable<Item>) {
  for await (const item of items) yield item
}

describe('code that reads ahead', () => {
  type Way = (reader: Flights, sink: Writable) => Promise<unknown>
  const ways: Record<string, Way> = {
    'Readable.from': (reader, sink) => pipeline(Readable.from(reader), sink),
    pipeline: (reader, sink) => pipeline(reader, sink),
    batches: (reader, sink) => pipeline(Readable.from(reader.batches()), sink),
    generator: (reader, sink) => pipeline(reader, passOn, passOn, sink),
    'Readable.from a generator': (reader, sink) => pipeline(Readable.from(passOn(reader)), sink),
    compose: (reader, sink) => pipeline(compose(reader, passOn), sink),
    map: (reader, sink) =>
      pipeline(
        Readable.from(reader).map((each) => each, { concurrency: 4 }),
        sink,
      ),
    'ReadableStream.from': (reader, sink) => pipeline(ReadableStream.from(reader), sink),
    'a custom Readable': (reader, sink) => {
      const messages = reader.messages()
      const source = new Readable({
        objectMode: true,
        read: () =>
          void messages.next().then(
            ({ value }) => source.push(value),
            (error) => source.destroy(error),
          ),
      })
      return pipeline(source, sink)
    },
    'overlapping calls of next': (reader) => {
      const messages = reader.messages()
      return Promise.all([messages.next(), messages.next()])
    },
  }

  it.each(Object.entries(ways))('fails before anything is committed: %s', async (_name, way) => {
    const { rig, cluster, reader, sink } = await started()
    await expect(cluster.until(way(reader, sink()))).rejects.toThrow('reader.pipeTo(sink)')
    await cluster.until(reader.close())
    expect(rig.committed() ?? 0).toBe(0)
  })

  it('works with manual commits that name their message', async () => {
    const { rig, cluster, reader, sink, written } = await started({ commit: 'manual' })
    void pipeline(reader, sink())
    await cluster.advance(1000)
    await cluster.until(reader.commit(written.at(-1) as Message<Raw, Raw>))
    const stored = rig.committed()
    expect(stored).toBeGreaterThan(0)
    await expect(reader.commit()).rejects.toThrow('reader.commit(message)')
    expect(() => reader.offsets()).toThrow('reader.commit(message)')
    expect(rig.committed()).toBe(stored)
  })

  it('is not suspected of a loop that ends a pipeline, or that starts in the event of a stream', async () => {
    const { cluster, reader, warnings } = await started()
    await cluster.until(pipeline(reader, (messages) => take(messages[Symbol.asyncIterator](), 9)))
    await cluster.until(
      new Promise((resolve) => Readable.from([1]).on('data', () => resolve(take(reader.messages(), 9)))),
    )
    expect(warnings).toEqual([])
  })
})
