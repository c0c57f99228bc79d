/**
 * The application that filled this archive, with the release of commit 3845457. `open-old-data` lets it finish its work, and compares what
 * it prints with the manifest. The file `parts` names the parts that the archive has.
 *
 *   node application.mjs begin|finish BOOTSTRAP [REGISTRY]     CLIENTS and SERDES name the modules `millrace` and `@millrace/schemas`
 */
import { fork } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

const { Admin, Consumer, json, Producer, store, string, topic } = await import(process.env.CLIENTS)
const { SchemaRegistry } = await import(process.env.SERDES)
const [step, bootstrap, registryAddress] = process.argv.slice(2)
const here = import.meta.dirname
const parts = readFileSync(`${here}/parts`, 'utf8').trim().split(/\s+/)
const sasl = existsSync(`${here}/secrets`) && { mechanism: 'scram-sha-512', username: 'admin', password: 'throw-away-admin' }
const options = { bootstrap, noBrokerTimeoutMs: 60_000, ...(sasl && { sasl }) }
const [admin, producer, reader] = [new Admin(options), new Producer({ ...options, maxBlockMs: 300_000 }), new Consumer(options)]

const range = (length) => Array.from({ length }, (_, i) => i)
const digest = (text) => createHash('sha256').update(text).digest('hex')
const typed = (name) => topic(name, { key: string(), value: json() })
const all = (from) => Array.fromAsync(reader.read(from, { from: 'earliest', until: 'end' }))
const create = (name, partitions = 1, configs = {}) => admin.createTopics([{ name, partitions, configs: { 'retention.ms': '-1', ...configs } }])
/** JSON with sorted keys. */
const text = (value) => JSON.stringify(value, (_, it) => typeof it === 'bigint' ? `${it}n` :
  it && typeof it === 'object' && !Array.isArray(it) ? Object.fromEntries(Object.keys(it).sort().map((key) => [key, it[key]])) : it)
async function until(condition) {
  for (const end = Date.now() + 150_000; !(await condition()); await sleep(200)) if (Date.now() > end) throw new Error(`never true: ${condition}`)
}

// Schemas

const Money = { type: 'record', name: 'shop.Money', fields: [{ name: 'amount', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } }] }
const orderWith = (...names) => ({ type: 'record', name: 'shop.Order', fields: [{ name: 'id', type: 'long' }, { name: 'price', type: 'shop.Money' },
  { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' } }, ...names.map((name) => ({ name, type: 'string', default: 'none' }))] })
const ordersWith = (names, more) => topic('orders', { key: string(), value: new SchemaRegistry(more).avro(orderWith(...names), { references: [Money] }) })
const orderOf = (i) => ({ key: `order-${i}`, value: { id: 2n ** 60n + BigInt(i), price: { amount: `${i}.50` }, at: new Date(1e12 + i), note: 'größer', gift: 'yes' } })
const customersWith = (more) => topic('customers', { key: string(), value: new SchemaRegistry(more).json(
  { title: 'Customer', type: 'object', properties: { name: { type: 'string' }, address: { $ref: 'address.json' } }, required: ['name'] },
  { references: { 'address.json': { type: 'object', properties: { city: { type: 'string' } } } } }) })
const parcel = { schemaType: 'PROTOBUF', references: [{ name: 'size.proto', subject: 'size.proto', version: 1 }],
  schema: 'syntax = "proto3"; package shop; import "size.proto"; message Label { string text = 1; } message Parcel { int64 id = 1; Size size = 2; }' }

async function registry(path, body, method = body ? 'POST' : 'GET') {
  const headers = { 'content-type': 'application/json', connection: 'close', ...(sasl && { authorization: `Basic ${btoa(`admin:${sasl.password}`)}` }) }
  for (let tries = 1; ; tries += 1) {
    const response = await fetch(`http://${registryAddress}${path}`, { method, headers, body: body && JSON.stringify(body) })
    const answer = await response.json()
    if (response.status < 500 || tries === 20) return answer
  }
}

const schemas = {
  async begin() {
    for (const name of ['customers', 'parcels']) await create(name)
    await create('orders', 1, { 'confluent.value.schema.validation': 'true' })
    for (const [at, names] of [[], ['note'], ['note', 'gift']].entries()) await producer.sendMany(ordersWith(names), [2 * at, 2 * at + 1].map(orderOf))
    await producer.sendMany(customersWith(), range(3).map((i) => ({ key: `c${i}`, value: { name: `customer ${i}`, address: { city: 'Köln' } } })))
    await registry('/subjects/size.proto/versions', { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; package shop; message Size { int32 grams = 1; }' })
    const { id } = await registry('/subjects/parcels-value/versions', parcel)
    await producer.sendMany('parcels', [1, 2, 3].map((i) => ({ key: `p${i}`, value: Buffer.from([0, 0, 0, 0, id, 2, 2, 8, i, 18, 2, 8, 10 * i]) })))
    await registry('/config', { compatibility: 'FORWARD' }, 'PUT')
    await registry('/config/orders-value', { compatibility: 'FULL_TRANSITIVE' }, 'PUT')
    await registry('/mode/size.proto', { mode: 'READONLY' }, 'PUT')
    // The highest id is deleted for good, and must never be given out again.
    await registry('/subjects/gone-value/versions', { schema: '"double"' })
    for (const path of ['orders-value/versions/2', 'gone-value', 'gone-value?permanent=true']) await registry(`/subjects/${path}`, undefined, 'DELETE')
  },
  async finish() {
    for (const subject of (await registry('/subjects?deleted=true')).sort()) {
      const live = await registry(`/subjects/${subject}/versions`)
      const [{ compatibilityLevel }, { mode }] = await Promise.all(['config', 'mode'].map((what) => registry(`/${what}/${subject}?defaultToGlobal=true`)))
      console.log(`subject ${subject} ${compatibilityLevel} ${mode}, live versions ${live}`)
      for (const version of await registry(`/subjects/${subject}/versions?deleted=true`)) {
        const { id, guid, schemaType = 'AVRO', references = [], schema } = await registry(`/subjects/${subject}/versions/${version}?deleted=true`)
        console.log(`schema ${subject} ${version} id ${id} ${guid} ${schemaType} ${text(references)} ${schema.replace(/\s+/g, ' ').trim()}`)
      }
    }
    const [orders, customers] = [ordersWith(['note', 'gift'], { autoRegister: false }), customersWith({ autoRegister: false })]
    // The same schemas must still find their ids, or a deploy would add versions.
    await producer.send(orders, orderOf(6))
    await producer.send(customers, { key: 'c3', value: { name: 'customer 3' } })
    for (const from of [orders, customers])
      for (const { key, value, raw } of await all(from)) console.log(`serde reads ${key} id ${raw.value.readInt32BE(1)} ${text(value)}`)
    console.log(`the same Protobuf schema gets id ${(await registry('/subjects/parcels-value/versions', parcel)).id}`)
    console.log(`the id that was deleted for good gets ${(await registry('/schemas/ids/9')).error_code}`)
    console.log(`a new schema gets a new id, ${(await registry('/subjects/new-value/versions', { schema: '"float"' })).id > 9}`)
    console.log(`a breaking change gets ${String((await registry('/subjects/orders-value/versions', { schema: '"int"' })).error_code).slice(0, 3)}`)
    console.log(`deleting a referenced schema gets ${(await registry('/subjects/shop.Money', undefined, 'DELETE')).error_code}`)
    console.log(`a record without a schema gets ${await producer.send('orders', { value: 'plain' }).then(() => 'stored', ({ code }) => code)}`)
  },
}

// A group with the consumer protocol. The static member has paused for a restart, and the other was alive when the broker was killed.

const packer = (clientId, more) => new Consumer({ ...options, group: 'packers', groupProtocol: 'consumer', serverAssignor: 'range', clientId, ...more })
const boxes = (from) => producer.sendMany('boxes', range(20).map((i) => ({ partition: i % 4, value: `box-${from + i}` })))
const group = {
  async begin() {
    await create('boxes', 4)
    const members = [packer('static', { groupInstanceId: 'packer-1' }), packer('dynamic', { commitIntervalMs: 100 })]
    const runs = members.map((member) => member.run('boxes', () => undefined))
    await Promise.all(runs.map(({ ready }) => ready))
    await until(async () => (await admin.describeGroups(['packers']))[0].state === 'Stable')
    await boxes(0)
    await until(() => runs.every((run) => run.status().handled === 10))
    runs[1].pause()
    await members[0].close()
    await until(async () => (await admin.listGroupOffsets('packers')).every(({ offset }) => offset === 5))
    await boxes(20)
  },
  async finish() {
    const [member, got] = [packer('static', { groupInstanceId: 'packer-1' }), []]
    const run = member.run('boxes', ({ partition, offset }) => void got.push(`${partition}@${offset}`))
    await until(() => got.length > 0 && run.status().lag === 0)
    await member.close()
    console.log(`the static member returns, and gets ${got.sort().join(' ')}`)
  },
}

// Runs with state. The worker was killed after half of the input, and the other half waits. Only records move event time.

const [START, STATEMENT_DAY] = [Date.UTC(2019, 5, 1), Date.UTC(2020, 0, 3)]
const END = START + 86_400_000
const transfers = range(600).map((n) => ({ key: `account-${parseInt(digest(`${n}`).slice(0, 6), 16) % 30}`, timestamp: START + 1000 * n, value: { n, cents: (n * 37) % 101 } }))
const receipts = transfers.filter(({ value }) => value.n % 3 > 0).map(({ key, timestamp, value: { n } }) => ({ key, timestamp: timestamp + 4500, value: { n } }))
const closers = range(6).map((i) => ({ key: `end-${i}`, timestamp: END, value: { n: -1, cents: 0 } }))
const accounts = [...Map.groupBy(transfers, ({ key }) => key)]
const total = (some) => some.reduce((sum, { value }) => sum + value.cents, 0)
const sums = { initial: () => 0, add: (sum, { value }) => sum + value.cents }
const [balances, recent] = [store('balances', json()), store('recent', json(), { ttlMs: 25_500 })]
const kept = { idleMs: Infinity, stateDirectory: `${here}/state`, stateBytesMax: 1024, transactionTimeoutMs: 60_000 }

/** Each has its run, and the same results from a plain computation. */
const stateful = {
  bank: {
    run: (consumer, to) => consumer.transform(typed('transfers'), ({ key, value }, output, { state, timers, time }) => {
      if (time === END) return
      if (state.get(balances) === undefined) timers.set('statement', { clockTime: STATEMENT_DAY })
      state.set(balances, (state.get(balances) ?? 0) + value.cents)
      output.send(to, { key, value: [value.n, state.get(balances), state.get(recent) ?? null] })
      state.set(recent, value.n)
      timers.set('quiet', { eventTime: time + 40_500 })
    }, { ...kept, stores: [balances, recent],
      onTimer: ({ key, name }, output, { state, time }) => void output.send(to, { key, value: [name, time, name === 'quiet' ? state.get(balances) : 0] }) }),
    plain: () => accounts.flatMap(([key, own]) => [[key, ['statement', STATEMENT_DAY, 0]], ...own.flatMap(({ timestamp, value }, i) => [
      [key, [value.n, total(own.slice(0, i + 1)), timestamp - own[i - 1]?.timestamp < 25_500 ? own[i - 1].value.n : null]],
      ...(own[i + 1]?.timestamp - timestamp < 40_500 ? [] : [[key, ['quiet', timestamp + 40_500, total(own.slice(0, i + 1))]]])])]),
  },
  hopping: {
    run: (consumer, to) => consumer.aggregate(typed('transfers'), { ...kept, ...sums, to, by: ({ value }) => `branch-${value.n % 4}`, window: { sizeMs: 120_000, advanceMs: 40_000 } }),
    plain: () => range(17).map((i) => START + 40_000 * (i - 2)).flatMap((start) => range(4).map((branch) => [`branch-${branch}`,
      [start, start + 120_000, total(transfers.filter(({ timestamp, value }) => value.n % 4 === branch && timestamp >= start && timestamp < start + 120_000))]])),
  },
  sessions: {
    run: (consumer, to) => consumer.aggregate(typed('transfers'), { ...kept, ...sums, to, merge: (a, b) => a + b, window: { gapMs: 45_500 } }),
    plain: () => accounts.flatMap(([key, own]) => {
      let number = 0
      const sessions = Map.groupBy(own, ({ timestamp }, i) => (timestamp - own[i - 1]?.timestamp > 45_500 ? ++number : number))
      return [...sessions.values()].map((session) => [key, [session[0].timestamp, session.at(-1).timestamp, total(session)]])
    }),
  },
  join: {
    run: (consumer, to) => consumer.join(typed('transfers'), typed('receipts'), { ...kept, to, withinMs: 20_200, kind: 'left', combine: (left, right) => [left.n, right?.n ?? null] }),
    plain: () => [...transfers, ...closers].flatMap(({ key, timestamp, value }) => {
      const partners = [...receipts, ...closers].filter((other) => other.key === key && Math.abs(other.timestamp - timestamp) <= 20_200)
      return (partners.length > 0 ? partners : [null]).map((other) => [key, [value.n, other?.value.n ?? null]])
    }),
  },
}
const chosen = parts.filter((name) => name in stateful)

async function catchUp(name) {
  const consumer = new Consumer({ ...options, group: name, groupInstanceId: 'worker-1' })
  const run = stateful[name].run(consumer, typed(`${name}-results`))
  await run.ready
  await until(() => run.status().lag === 0)
  return { consumer, run }
}

const state = {
  async begin() {
    const inputs = Object.entries(chosen.includes('join') ? { transfers, receipts } : { transfers })
    const send = (from, to) => Promise.all(inputs.map(([name, records]) =>
      producer.sendMany(typed(name), [...records, ...closers].filter(({ timestamp }) => timestamp >= START + from && timestamp < START + to))))
    for (const [name] of inputs) await create(name, 2)
    for (const name of chosen) await create(`${name}-results`)
    await send(0, 200_000)
    for (const name of chosen) await (await catchUp(name)).consumer.close()
    await send(200_000, 300_000)
    await once(fork(import.meta.filename, ['work', bootstrap]), 'exit')
    await send(300_000, Infinity)
  },
  async finish() {
    for (const name of chosen) {
      const wanted = stateful[name].plain().map(text).sort()
      const results = async () => (await all(typed(`${name}-results`))).map(({ key, value }) => text([key, Array.isArray(value) ? value : [value.start, value.end, value.value]])).sort()
      const before = (await results()).length
      const { consumer, run } = await catchUp(name)
      await until(async () => (await results()).length >= wanted.length).catch(() => undefined)
      const { late } = run.status().keyedState
      await consumer.close()
      const found = await results()
      console.log(`${name} goes on from ${before} to ${found.length} results of ${wanted.length}, ${late} late, ${digest(found.join('\n'))}`)
      for (const line of wanted.filter((line) => !found.includes(line)).slice(0, 5)) console.log(`${name} lacks ${line}`)
      for (const line of found.filter((line) => !wanted.includes(line)).slice(0, 5)) console.log(`${name} has wrongly ${line}`)
    }
  },
}

// A run that was closed while one key kept failing. Its commit's metadata names the finished offsets and the failures.

const mailer = {
  async begin() {
    await create('mails')
    await producer.sendMany('mails', range(60).map((i) => ({ key: `user-${i % 10}`, value: `mail-${i}` })))
    const consumer = new Consumer({ ...options, group: 'mailer' })
    const run = consumer.run('mails', ({ offset }) => {
      if (offset === 3) throw new RangeError('mailbox full')
      if ([15, 26, 37].includes(offset)) throw new TypeError('no such address')
    }, { concurrency: 8, order: 'key', onFailure: 'dead-letter', retry: { attempts: 9, backoffMs: 600_000, backoffMaxMs: 600_000, when: (error) => error instanceof RangeError } })
    await until(() => run.status().handled === 51 && run.status().deadLettered === 3)
    await run.close()
    await consumer.deadLetters().discard({ filter: ({ failure }) => failure.origin.offset === 15 })
    await consumer.deadLetters().redrive({ filter: ({ failure }) => failure.origin.offset === 26, edit: () => ({ value: 'edited' }) })
    await consumer.close()
  },
  async finish() {
    const [consumer, got] = [new Consumer({ ...options, group: 'mailer' }), []]
    console.log(`mailer's letters, redriven ones included, discarded ones not, ${(await consumer.deadLetters().plan({ includeRedriven: true })).letters}`)
    console.log(`mailer's redrive sends ${(await consumer.redrive()).sent}`)
    const run = consumer.run('mails', ({ value }, { number, origin }) => void got.push(`mailer gets offset ${origin.offset}, ${value}, attempt ${number}`),
      { concurrency: 8, order: 'key', onFailure: 'dead-letter', retry: { attempts: 9 } })
    await run.ready
    await until(() => run.status().lag === 0)
    await consumer.close()
    console.log(got.sort().join('\n'))
  },
}

// A tiered topic with aborted transactions, and a compacted one. kcat reads them, so there is nothing to finish.

const events = {
  async begin() {
    await create('events', 2, { 'remote.storage.enable': 'true', 'local.retention.bytes': '1', 'segment.bytes': '1048576' })
    await create('prices', 1, { 'cleanup.policy': 'compact' })
    await producer.sendMany('prices', range(20).map((i) => ({ key: `item-${i % 7}`, value: i === 18 ? null : `${i}` })))
    const teller = new Producer({ ...options, transactionalId: 'events-1', transactionTimeoutMs: 120_000 })
    for (const round of range(300)) {
      const records = range(4).map((i) => 4 * round + i).map((n) =>
        ({ partition: n % 2, key: `event-${n}`, timestamp: START + 1000 * n, value: `${n} `.repeat(1000), headers: { round: `${round}` } }))
      if (round % 4 > 0) await producer.sendMany('events', records)
      else await teller.transaction(async (tx) => {
        await Promise.all(records.map((record) => tx.send('events', record)))
        if (round % 8 === 4) throw new RangeError('aborted')
      }).catch((error) => { if (!(error instanceof RangeError)) throw error })
    }
    await teller.close()
  },
}

if (step === 'work') {
  await Promise.all(chosen.map(catchUp))
  await sleep(5000)
  process.kill(process.pid, 'SIGKILL')
}
for (const [name, part] of Object.entries({ group, schemas, state, mailer, events })) if (parts.includes(name)) await part[step]?.()
await Promise.all([admin.close(), producer.close(), reader.close()])
if (step === 'begin') console.log('begun')
