/** What all of a consumer's methods share: checks of their arguments, connections, and the close. */
import { ClosedError, ConfigError, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { FIRST, looping, values, watched } from '../../reader/test/watched-rig.ts'

const flights = topic('flights', { key: string(), value: string() })
const START = { from: 'earliest' }
const handler = () => {}

it('a call that cannot work is refused at once, with what is wrong', () =>
  watched(async ({ consumer }) => {
    const client = consumer()
    const assign = (more, options) => client.assign([{ ...FIRST, ...START, ...more }], options)
    const both = ['flights', 'trips']
    const calls = [
      [() => assign({ from: 'start' }), /from must be/],
      [() => assign({ from: null }), /from must be/],
      [() => assign({ until: { offset: -1 } }), /until must be/],
      [() => assign({ until: { timestamp: 'noon' } }), /until must be/],
      [() => assign({ partition: 0.5 }), /partition must be/],
      [() => assign({}, { unfinished: 'later' }), /unfinished must be/],
      [() => assign({}, { missingTopic: 'skip' }), /missingTopic must be/],
      [() => assign().seek(0, 'start'), /to must be/],
      [() => assign().seek(1, 'latest'), /does not read flights-1/],
      [() => client.read([], START), /needs a topic/],
      [() => client.read([{}], START), /takes topics by name/],
      [() => client.read('flights', { from: null }), /from must be/],
      [() => client.read('flights', { from: new Map([[0, -1]]) }), /from, for flights-0/],
      [() => client.read('flights', { ...START, until: 'later' }), /until must be/],
      [() => client.read('flights', { ...START, unfinished: 'later' }), /unfinished must be/],
      [
        () => client.read('flights', START).pause([{ topic: 'trips', partition: 0 }]),
        /does not read trips-0/,
      ],
      [() => client.read(both, START).position(0), /several topics/],
      [() => client.read(both, { ...START, partitions: [0] }), /needs a single topic/],
      [() => client.subscribe('flights', { commit: 'never' }), /commit must be/],
      [() => client.subscribe(/^fl/).pause([{ topic: 'trips', partition: 0 }]), /does not read trips-0/],
      [() => client.run('retry.billing.5', handler), /is a retry topic of this group/],
      [() => client.deadLetters({ topic: 5 }), /topic must be the name/],
      [() => client.deadLetters({ topic: 'a b' }), /not a legal topic name/],
      [() => client.deadLetters({ group: '' }), /belong to a group/],
      [() => consumer({ group: '' }), /needs the name of its group/],
    ]
    for (const [call, message] of calls) {
      expect(call).toThrow(ConfigError)
      expect(call).toThrow(message)
    }
  }))

it('each method warns of an option that it ignores, and of no other', () =>
  watched(async ({ consumer, expectWarnings, until }) => {
    const client = consumer()
    const { signal } = new AbortController()
    const [batches, output] = [{ batchSize: 5 }, { outputBytesMax: 5 }]
    client.read('flights', { ...START, signal, typo: 1 })
    client.assign([], { signal, typo: 1 })
    client.table(flights, { signal, typo: 1 })
    client.subscribe('flights', { signal, typo: 1 })
    client.deadLetters({ group: 'audit', typo: 1 })
    client.run('flights', handler, { signal, ...batches, ...output, retry: { attempts: 1, typo: 1 } })
    client.runBatches('trips', handler, { ...batches, ...output })
    client.transform('cars', handler, { ...batches, ...output })
    expectWarnings(
      ...['read', 'assign', 'table', 'subscribe', 'deadLetters'].map((name) => `${name} has no option typo`),
      'run has no option batchSize',
      'run has no option outputBytesMax',
      'retry has no option typo',
      'runBatches has no option outputBytesMax',
      'transform has no option batchSize',
    )
    await until(client.close())
    expectWarnings(...['run', 'runBatches', 'transform'].map((name) => `${name} returns at once`))
  }))

it('a closed consumer starts nothing, and its readers refuse to go on', () =>
  watched(async ({ consumer, until }) => {
    const client = consumer()
    const reader = client.read('flights', START)
    await until(client.close())
    const calls = [
      () => client.read('flights', START),
      () => client.subscribe('flights'),
      () => client.run('flights', handler),
      () => reader.seek(0, 'latest'),
    ]
    for (const call of calls) expect(call).toThrow(ClosedError)
    await expect(reader.connect()).rejects.toThrow(ClosedError)
  }))

it('a consumer creates no topic that it waits for', () =>
  watched(async ({ consumer, cluster, advance }) => {
    cluster.autoCreatePartitions = 1
    const client = consumer()
    looping(client.read('typo', START))
    await advance(100)
    expect(cluster.topics.has('typo')).toBe(false)
  }))

it('a consumer hangs up after its last run, so that the program can exit, but not while it is in use', () =>
  watched(async ({ consumer, cluster, until, advance, put, timers }) => {
    cluster.createTopic('trips')
    const only = consumer().run('trips', handler)
    await until(only.ready)
    await until(only.close())
    await advance(100)
    expect(cluster.connectionsOf(1)).toBe(0)
    const client = consumer()
    const runs = ['flights', 'trips'].map((name) => client.run(name, handler))
    await until(Promise.all(runs.map(({ ready }) => ready)))
    await until(runs[1].close())
    await advance(2000)
    put(values(2))
    await advance(100)
    expect(runs[0].status().handled).toBe(2)
    await until(runs[0].close())
    expect([cluster.connectionsOf(1), timers.size]).toEqual([0, 0])
  }))

it("a run's close does not disturb the other readers of its consumer", () =>
  watched(async ({ consumer, until, advance, put, events }) => {
    const client = consumer()
    const seen = looping(client.read('flights', START))
    const run = client.run('flights', handler)
    await until(run.ready)
    await until(run.close())
    put(values(2))
    await advance(0)
    expect([seen, events('retry')]).toEqual([[0, 1], []])
  }))

it.each(['consumer', 'run'])("a run's callback may await the close of its %s", (target) =>
  watched(async ({ consumer, until, group }) => {
    const client = consumer()
    const run = client.run('flights', handler, {
      onAssigned: () => (target === 'run' ? run : client).close(),
    })
    await until(run.done)
    expect(group.members).toEqual([])
  }),
)

it("a consumer's close resolves only when its runs have finished their messages and committed", () =>
  watched(async ({ consumer, until, advance, put, sleep, group }) => {
    put(values(3))
    const client = consumer()
    client.run('flights', () => sleep(1000))
    await advance(500)
    expect(await until(client.close().then(() => [group.committed(), group.members]))).toEqual([1, []])
  }))

it.each([
  [{}, 'earliest', ['OFFSET_OUT_OF_RANGE']],
  [{}, 'latest', ['OFFSET_OUT_OF_RANGE']],
  [{ offsetReset: 'latest' }, 'earliest', []],
  [{ offsetReset: 'earliest' }, 'latest', [2, 3]],
  [{ offsetReset: 'error' }, 'earliest', ['OFFSET_OUT_OF_RANGE']],
])('with %j and from: %s, a member with a deleted offset gets %j', (options, from, expected) =>
  watched(async ({ consumer, cluster, until, advance, put, expectWarnings }) => {
    put(values(4))
    const first = consumer().subscribe('flights')
    const loop = first.messages()
    await until(first.commit((await until(loop.next())).value))
    await loop.return()
    await until(first.close())
    cluster.partition('flights').logStartOffset = 2
    const seen = looping(consumer(options).subscribe('flights', { from }))
    await advance(100)
    expect(seen).toEqual(expected)
    if (expected[0] !== 'OFFSET_OUT_OF_RANGE') expectWarnings('flights-0 has no offset 1')
  }),
)
