/** Uses the main features of the clients over TLS with SCRAM, and prints what it saw. */
const globalsBefore = globalNames()
const [way, bootstrap, ca] = process.argv.slice(2)
const load = async (name) => (way === 'import' ? await import(name) : require(name))
const sasl = { mechanism: 'scram-sha-512', username: 'ada', password: 'analytical engine' }
const options = { bootstrap, tls: { ca }, sasl }
const named = (name) => `${way}-${name}`
const failureOf = (work) => work().then(String, ({ message }) => message)
const until = async (isMet) => {
  while (!(await isMet())) await new Promise((resolve) => setTimeout(resolve, 20))
}

function globalNames() {
  const holders = [globalThis, Promise, Map, Object, Array, Symbol, Set.prototype, ArrayBuffer.prototype]
  return holders.flatMap((holder) => Object.getOwnPropertyNames(holder)).join()
}

async function valuesOf({ Consumer }, topic) {
  const consumer = new Consumer(options)
  const values = []
  try {
    for await (const { value } of consumer.read(topic, { from: 'earliest', until: 'end' }))
      values.push(String(value))
  } finally {
    await consumer.close()
  }
  return values
}

async function codecs(lib) {
  for (const compression of ['none', 'gzip', 'snappy', 'lz4']) {
    const producer = new lib.Producer({ ...options, compression })
    await producer.send(named('codecs'), { value: compression.repeat(100) })
    await producer.close()
  }
  return (await valuesOf(lib, named('codecs'))).map((value) => value.slice(0, value.length / 100))
}

async function handlers(lib) {
  const producer = new lib.Producer({ ...options, transactionalId: way })
  await producer.transaction((tx) => {
    for (const key of ['tea', 'bad', 'milk']) tx.send(named('orders'), { key, value: key })
  })
  await producer.close()
  const consumer = new lib.Consumer({ ...options, group: named('shout') })
  const shout = ({ key, value }, output) => {
    if (String(value) === 'bad') throw new RangeError('not for sale')
    output.send(named('shouts'), { key, value: String(value).toUpperCase() })
  }
  consumer.transform(named('orders'), shout, { retry: { attempts: 1 }, onFailure: 'dead-letter' })
  const table = consumer.table(lib.topic(named('shouts'), { key: lib.string(), value: lib.string() }))
  await until(() => table.size === 2)
  const seen = { table: Object.fromEntries(table), letters: [] }
  await until(async () => (await consumer.deadLetters().count()).total > 0)
  for await (const { failure } of consumer.deadLetters().list()) seen.letters.push(failure.message)
  await consumer.close()
  return seen
}

async function keyedState(lib) {
  const producer = new lib.Producer(options)
  await producer.sendMany(named('clicks'), [
    { key: 'ada', value: '' },
    { key: 'ada', value: '' },
  ])
  await producer.close()
  const counts = lib.store('counts', lib.json())
  const sums = []
  const count = (_message, _output, { state }) => {
    state.set(counts, (state.get(counts) ?? 0) + 1)
    sums.push(state.get(counts))
  }
  const [small, large] = ['small', 'large'].map(
    (name) => new lib.Consumer({ ...options, group: named(name) }),
  )
  const run = small.transform(named('clicks'), count, { stores: [counts] })
  await until(async () => (await run.query(counts, Buffer.from('ada'))).value === 2)
  const seen = { sums: [...sums] }
  const onDisk = { stores: [counts], stateBytesMax: 0, stateDirectory: named('state') }
  seen.onDisk = await failureOf(() => large.transform(named('clicks'), count, onDisk).done)
  await Promise.all([small.close(), large.close()])
  return seen
}

/** A handler blocks the thread for longer than a session. */
async function busyRun({ Consumer }, admin) {
  const group = named('busy')
  const timing = { sessionTimeoutMs: 6000, heartbeatIntervalMs: 100 }
  const consumer = new Consumer({ ...options, ...timing, group })
  const memberIds = async () => (await admin.describeGroups([group]))[0].members.map((m) => m.memberId).join()
  let verdict
  consumer.run(named('codecs'), async () => {
    if (verdict !== undefined) return
    const before = await memberIds()
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 7500)
    verdict = (await memberIds()) === before ? 'kept' : 'dropped'
  })
  await until(() => verdict)
  await consumer.close()
  return verdict
}

async function kafkajs() {
  const { Kafka, CompressionTypes } = await load('kafkajs')
  const kafka = new Kafka({ brokers: [bootstrap], ssl: { ca }, sasl, logLevel: 0, connectionTimeout: 30_000 })
  const producer = kafka.producer({ transactionalId: named('kafkajs') })
  await producer.connect()
  const batch = { topic: named('kafkajs'), messages: [{ value: 'tea' }] }
  const transaction = await producer.transaction()
  await transaction.send({ ...batch, compression: CompressionTypes.GZIP })
  await transaction.commit()
  const sendZstd = await failureOf(() => producer.send({ ...batch, compression: CompressionTypes.ZSTD }))
  await producer.disconnect()
  const first = async (topic) => {
    const consumer = kafka.consumer({ groupId: named(`of-${topic}`), maxWaitTimeInMs: 100 })
    await consumer.subscribe({ topic, fromBeginning: true })
    return await new Promise((resolve, reject) => {
      consumer.on(consumer.events.CRASH, ({ payload }) => resolve(payload.error.message))
      consumer.run({ eachMessage: async ({ message }) => resolve(String(message.value)) }).catch(reject)
    }).finally(() => consumer.disconnect())
  }
  return { value: await first(batch.topic), sendZstd, readZstd: await first('zstd') }
}

async function zstd(lib) {
  const consumer = new lib.Consumer({ ...options, group: named('zstd') })
  const seen = {
    send: await failureOf(async () => new lib.Producer({ ...options, compression: 'zstd' })),
    read: await failureOf(() => valuesOf(lib, 'zstd')),
    run: await failureOf(() => consumer.run('zstd', () => {}, { onFailure: 'skip' }).done),
  }
  await consumer.close()
  return seen
}

async function main() {
  const lib = { ...(await load('@millrace/producer-client')), ...(await load('@millrace/consumer-client')) }
  const admin = new (await load('@millrace/client')).Admin(options)
  const topics = ['codecs', 'orders', 'shouts', 'clicks', 'kafkajs']
  await admin.createTopics(topics.map((name) => ({ name: named(name), partitions: 1 })))
  const seen = { node: process.versions.node, codecs: await codecs(lib), ...(await handlers(lib)) }
  Object.assign(seen, { busy: await busyRun(lib, admin), zstd: await zstd(lib), kafkajs: await kafkajs() })
  seen.state = await keyedState(lib)
  await admin.close()
  console.log(JSON.stringify({ ...seen, hasSameGlobals: globalNames() === globalsBefore }))
}

void main()
