/**
 * The application that filled this archive, with the release of commit 3463568. `open-old-data` lets it finish its work, and compares what
 * it prints with the manifest. The file `parts` names the parts that the archive has.
 *
 *   node application.mjs begin|finish BOOTSTRAP     CLIENTS names the module `millrace`, and PROGRAM its command line
 */
import { execFile, fork } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'

const { Admin, Consumer, json, Producer, store, stream, string, topic } = await import(process.env.CLIENTS)
const [step, bootstrap] = process.argv.slice(2)
// A dead letter stores its error's stack, with paths.
if (step === 'work') Error.stackTraceLimit = 0
const here = import.meta.dirname
const parts = readFileSync(`${here}/parts`, 'utf8').trim().split(/\s+/)
const options = { bootstrap, noBrokerTimeoutMs: 300_000, apiTimeoutMs: 300_000, unknownTopicTimeoutMs: 60_000 }
const [admin, producer, reader] = [new Admin(options), new Producer({ ...options, maxBlockMs: 300_000 }), new Consumer(options)]

const [HOUR, DAY] = [3_600_000, 86_400_000]
const range = (length, from = 0) => Array.from({ length }, (_, i) => from + i)
const digest = (text) => createHash('sha256').update(text).digest('hex')
const iso = (time) => new Date(time).toISOString()
const typed = (name) => topic(name, { key: string(), value: json() })
const all = (from) => Array.fromAsync(reader.read(from, { from: 'earliest', until: 'end' }))
const create = (name, partitions = 1, configs = {}) => admin.createTopics([{ name, partitions, configs }])
const printSorted = (lines) => lines.toSorted().forEach((line) => console.log(line))
async function until(condition) {
  for (const end = Date.now() + 300_000; !(await condition()); await sleep(250)) if (Date.now() > end) throw new Error(`never true: ${condition}`)
}

/** Runs a command, and returns its JSON. */
async function millrace(line) {
  const args = [process.env.PROGRAM, ...line.split(' '), '--bootstrap', bootstrap, '--timeout', '300000', '--output', 'json']
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout.trim().split('\n').at(-1))
}

/** Runs a part's `work` in a process that is then killed. */
async function workAndDie(part) {
  const [, signal] = await once(fork(import.meta.filename, ['work', bootstrap, part]), 'exit')
  if (signal !== 'SIGKILL') throw new Error('the worker has failed')
  // The abort of an open transaction would change the logs while `open-old-data` lists them.
  const open = async () => (await admin.listTransactions()).filter(({ state }) => !/^(Complete|Empty)/.test(state)).map(({ transactionalId }) => transactionalId)
  await sleep(2000)
  await admin.fenceProducers(await open())
  await until(async () => (await open()).length === 0)
}

// A share group with a member that speaks Kafka's protocol. It held records when the broker was killed, or when the backup was made.

const [ACCEPT, RELEASE, REJECT] = [1, 2, 3]
const int = (bytes, value) => Buffer.from(BigInt.asUintN(8 * bytes, BigInt(value)).toString(16).padStart(2 * bytes, '0'), 'hex')
const compact = (items) => [items.length + 1, items]
const word = (text) => [text.length + 1, Buffer.from(text)]
/** A number stands for one byte. */
const packed = (fields) => Buffer.concat(fields.flat(Infinity).map((field) => (typeof field === 'number' ? Buffer.of(field) : field)))

function responseReader(bytes) {
  let at = 0
  const take = (length) => bytes.subarray(at, (at += length))
  const varint = (shift = 0, byte = take(1)[0]) => (byte & 127) * 2 ** shift + (byte > 127 ? varint(shift + 7) : 0)
  const tags = (value) => (range(varint()).forEach(() => (varint(), take(varint()))), value)
  return { take, tags, int: (length) => Number(BigInt.asIntN(8 * length, BigInt(`0x${take(length).toString('hex')}`))),
    bytes: () => take(Math.max(0, varint() - 1)), array: (item) => range(varint() - 1).map(() => tags(item())) }
}

async function shareMember(memberId) {
  const socket = connect(Number(bootstrap.split(':')[1]), bootstrap.split(':')[0])
  const chunks = socket[Symbol.asyncIterator]()
  const topicId = Buffer.from((await admin.describeTopics(['tasks']))[0].topicId, 'base64url')
  let sessionEpoch = 0
  /** Sends version 1 of a request, and reads the response up to its error message. */
  async function request(key, ...fields) {
    const body = packed([int(2, key), int(2, 1), int(4, 0), int(2, 3), Buffer.from('raw'), 0, word('crew'), word(memberId), fields, 0])
    socket.write(Buffer.concat([int(4, body.length), body]))
    let bytes = Buffer.alloc(0)
    while (bytes.length < 4 || bytes.length < 4 + bytes.readInt32BE()) bytes = Buffer.concat([bytes, (await chunks.next()).value])
    const response = responseReader(bytes.subarray(8))
    response.tags(), response.int(4)
    return { ...response, errorCode: response.int(2), errorMessage: String(response.bytes()) }
  }
  const topics = (batchesOf) => compact([[topicId, compact(range(2).map((partition) => [int(4, partition), compact(batchesOf(partition)), 0])), 0]])
  return {
    socket,
    async heartbeat(epoch) {
      const response = await request(76, int(4, epoch), 0, compact([word('tasks')]))
      return { errorCode: response.errorCode, epoch: (response.bytes(), response.int(4)) }
    },
    async fetch() {
      const response = await request(78, [sessionEpoch++, 100, 1, 1 << 20, 500, 500].map((value) => int(4, value)), topics(() => []), compact([]))
      if (response.errorCode !== 0) return (sessionEpoch = 0), []
      response.int(4)
      return response.array(() => (response.take(16), response.array(() => {
        const partition = response.int(4)
        response.int(2), response.bytes(), response.int(2), response.bytes(), response.tags(response.take(8)), response.bytes()
        return response.array(() => [response.int(8), response.int(8), response.int(2)])
          .flatMap(([first, last, count]) => range(last - first + 1, first).map((offset) => ({ partition, offset, count })))
      }))).flat(2)
    },
    async acknowledge(records, typeOf) {
      const response = await request(79, int(4, sessionEpoch++), topics((partition) => records.filter((record) => record.partition === partition)
        .toSorted((a, b) => a.offset - b.offset).map((record) => [int(8, record.offset), int(8, record.offset), compact([typeOf(record)]), 0])))
      const codes = response.array(() => (response.take(16), response.array(() => [response.int(4), response.int(2), response.bytes(), response.tags(response.take(8))][1])))
      if ([response.errorCode, ...codes.flat()].some((code) => code !== 0)) throw new Error(`an acknowledgement has failed: ${response.errorCode} ${codes}`)
    },
  }
}

/** What ends a record's history, and at which delivery. Every earlier delivery was released. The fourth is the group's limit. */
const FATES = [['accepted', 1], ['rejected', 1], ['released', 1], ['held', 1], ['accepted', 2], ['released', 2], ['released', 3], ['held', 3], ['archived', 4]]
const fateOf = ({ partition, offset }) => FATES[offset < 5 + partition ? 0 : (offset + partition) % FATES.length]
const tasks = (from, count) => producer.sendMany('tasks', range(2 * count).map((i) => ({ partition: i % 2, value: `task-${from + (i >> 1)}` })))
const shareOffsets = async (group) => (await admin.listGroupOffsets(group)).map(({ topic, partition, offset, share }) =>
  `${topic}-${partition} from ${offset}, lag ${share.lag}, ${share.discardedCount} discarded`).sort().join('; ')

async function fetchUntil(member, count) {
  const got = []
  await until(async () => got.push(...(await member.fetch())) >= count)
  return got
}

const shares = {
  async begin() {
    await create('tasks', 2)
    await admin.alterConfigs([{ type: 'group', name: 'crew', set: { 'share.auto.offset.reset': 'earliest', 'share.delivery.count.limit': '4',
      'share.record.lock.duration.ms': '3600000', 'share.session.timeout.ms': '3600000' } }])
    for (const from of [0, 10, 20]) await tasks(from, 10)
    const member = await shareMember('member-1')
    await until(async () => (await member.heartbeat(0)).errorCode === 0)
    const kept = []
    for (let [round, left] = [1, 60]; left > 0; round += 1) {
      const got = await fetchUntil(member, left)
      const isKept = (record) => fateOf(record)[1] === round && ['released', 'held'].includes(fateOf(record)[0])
      kept.push(...got.filter(isKept))
      await member.acknowledge(got.filter((record) => !isKept(record)),
        (record) => (fateOf(record)[1] === round && { accepted: ACCEPT, rejected: REJECT }[fateOf(record)[0]]) || RELEASE)
      left = got.filter((record) => fateOf(record)[1] > round).length
    }
    await member.acknowledge(kept.filter((record) => fateOf(record)[0] === 'released'), () => RELEASE)
    await tasks(30, 3)
  },
  async finish() {
    const [{ type, groupEpoch, members }] = await admin.describeGroups(['crew'])
    console.log(`crew is a ${type} group, with ${await shareOffsets('crew')}`)
    printSorted((await admin.describeConfigs([{ type: 'group', name: 'crew' }]))[0].configs.filter(({ source }) => source.startsWith('dynamic'))
      .map(({ name, value }) => `crew has ${name}=${value}`))
    const member = await shareMember('member-1')
    // A restore may remove members.
    if (!parts.includes('restored')) {
      for (const { memberId, memberEpoch, topics } of members) console.log(`crew has epoch ${groupEpoch}, and ${memberId} with epoch ${memberEpoch} on ${topics}`)
      console.log(`its next heartbeat gets ${(await member.heartbeat(members[0]?.memberEpoch ?? 1)).errorCode}`)
    } else await until(async () => (await member.heartbeat(0)).errorCode === 0)
    const got = []
    await until(async () => got.push(...(await member.fetch())) && got.filter(({ offset }) => offset === 32).length === 2)
    for (const [history, some] of [...Map.groupBy(got, (record) => `${record.offset < 30 ? fateOf(record).join(' at delivery ') : 'new'} come with count ${record.count}`)].sort())
      console.log(`records that were ${history}, ${some.map(({ partition, offset }) => `${partition}@${offset}`).sort().join(' ')}`)
    await member.acknowledge(got, () => ACCEPT)
    console.log(`then crew has ${await shareOffsets('crew')}`)
    member.socket.destroy()
  },
}

// A job queue whose worker was killed. Four jobs were running, three wait in a retry topic, and two are dead letters.

const mailer = () => new Consumer({ ...options, group: 'mailer' })
const JOBS = { concurrency: 4, retry: { attempts: 1, delaysMs: [HOUR], when: (error) => error instanceof RangeError } }
const jobs = {
  async begin() {
    await create('jobs')
    await producer.sendMany('jobs', range(30).map((i) => ({ key: `user-${i}`, value: `job-${i}`, headers: { n: `${i}` } })))
    await workAndDie('jobs')
    await admin.alterConfigs([0, HOUR].map((delay) => ({ type: 'topic', name: `retry.mailer.${delay}`, set: { 'retention.ms': '-1' } })))
    await until(async () => (await admin.describeGroups(['mailer', 'mailer.retry'])).every(({ members }) => members.length === 0))
  },
  async work() {
    const run = mailer().work('jobs', ({ offset }) => {
      if ([2, 9, 14].includes(offset)) throw new RangeError('mailbox full')
      if ([5, 11].includes(offset)) throw new TypeError('no such address')
      if ([3, 8, 17, 20].includes(offset)) return new Promise(() => undefined)
    }, JOBS)
    await until(async () => run.status().running === 4 && run.status().handled === 12 && (await shareOffsets('mailer')).includes('lag 13'))
  },
  async finish() {
    const [consumer, got] = [mailer(), []]
    const [{ topics: [{ waiting, active, discarded }], retrying, deadLetters }] = (await millrace('queue list mailer')).queues
    console.log(`mailer has ${waiting} waiting, ${active} active, ${retrying} retrying, ${deadLetters} dead letters, ${discarded} discarded`)
    console.log(`mailer's redrive sends ${(await consumer.redrive()).sent}`)
    const run = consumer.work('jobs', (message, { number, origin }) =>
      void got.push(`mailer gets offset ${origin.offset}, ${message.key} ${message.value} ${message.header('n')}, attempt ${number}`), JOBS)
    await until(() => got.length > 0 && run.status().lag === 0)
    await consumer.close()
    printSorted(got)
  },
}

// Scheduled messages. The scheduler had read and stored the first calls when it was killed. It has not read those whose ids end in `unread`.

const [TOMORROW, NEVER] = [Date.UTC(2020, 0, 2, 18), Date.UTC(2200, 0, 1)]
const note = (value) => ({ key: 'ada', value })
// Each 2 January at midnight in UTC.
const YEARLY = { cron: '0 9 2 1 *', timeZone: 'Asia/Tokyo' }
const ONCE = { at: Date.UTC(2019, 5, 1), id: 'sent', deduplicateMs: 365 * DAY }
const scheduled = () => reader.scheduled('reminders')
const schedules = {
  async begin() {
    await create('reminders', 2)
    await producer.schedule('reminders', note('sent before'), ONCE)
    await producer.schedule('reminders', { key: null, value: Buffer.from([0, 255, 10, 128]), headers: { trace: 'größer' }, partition: 1, timestamp: 1e12 }, { at: TOMORROW, id: 'bytes' })
    await producer.schedule('reminders', note(null), { at: TOMORROW + 1, id: 'tombstone' })
    await producer.schedule('reminders', note('delayed'), { delayMs: DAY, id: 'delayed' })
    await producer.schedule('reminders', note('far'), { at: NEVER, id: 'far' })
    for (const id of ['cancelled', 'cancelled-unread', 'replaced', 'replaced-unread', 'postponed']) await producer.schedule('reminders', note('wrong'), { at: TOMORROW, id })
    for (const missed of ['all', 'latest', 'skip']) await producer.schedule('reminders', note(missed), { ...YEARLY, missed, id: `cron-${missed}` })
    for (const id of ['cron-cancelled', 'cron-cancelled-unread']) await producer.schedule('reminders', note('wrong'), { ...YEARLY, id })
    await workAndDie('schedules')
    for (const id of ['cancelled-unread', 'cron-cancelled-unread']) await producer.cancelScheduled('reminders', id)
    for (const id of ['replaced-unread', 'unread']) await producer.schedule('reminders', note('right'), { at: TOMORROW + 2, id })
    await producer.schedule('reminders', note('latest'), { ...YEARLY, id: 'cron-latest-unread' })
    // A duplicate of the message that was sent.
    await producer.schedule('reminders', note('sent before'), ONCE)
    await until(async () => (await admin.describeGroups(['millrace-schedule.reminders']))[0].members.length === 0)
  },
  async work() {
    reader.runScheduler('reminders')
    await until(async () => (await all('reminders')).length === 1 && (await scheduled().status()).unread === 0)
    for (const id of ['cancelled', 'cron-cancelled']) await producer.cancelScheduled('reminders', id)
    await producer.schedule('reminders', note('right'), { at: TOMORROW + 2, id: 'replaced' })
    await producer.schedule('reminders', note('postponed'), { at: NEVER + 1, id: 'postponed' })
    await until(async () => (await scheduled().status()).unread === 0)
  },
  async finish() {
    for (const { id, dueAt, cron, timeZone, key, value, headers } of (await scheduled().list()).toSorted((a, b) => (a.id < b.id ? -1 : 1)))
      console.log(`scheduled ${id} at ${iso(dueAt)} ${cron} ${timeZone} ${key} ${value?.toString('hex')} [${headers.map(({ key, value }) => `${key}=${value}`)}]`)
    const run = reader.runScheduler('reminders')
    await until(async () => {
      const { unread, nextDueAt } = await scheduled().status()
      return unread === 0 && nextDueAt > Date.now()
    })
    await run.close()
    const sent = Map.groupBy(await all('reminders'), (message) => message.header('millrace.schedule.id'))
    const dueOf = (message) => Number(message.header('millrace.schedule.due'))
    const years = range(new Date().getUTCFullYear() - 2019, 2020).map((year) => Date.UTC(year, 0, 2)).filter((time) => time < Date.now())
    const named = { [years]: 'each year', [years.at(-1)]: 'the latest year' }
    printSorted([...sent].flatMap(([id, messages]) => id.startsWith('cron') ? `sent ${id} for ${named[messages.map(dueOf)] ?? messages.map(dueOf)}` :
      messages.map((message) => `sent ${id} for ${iso(dueOf(message))} to partition ${message.partition} ${message.key} ${message.value?.toString('hex')}` +
        (id === 'bytes' ? ` ${message.timestamp} ${message.header('trace')}` : ''))))
    const next = Date.UTC(2020 + years.length, 0, 2)
    printSorted((await scheduled().list()).map(({ id, dueAt }) => `still scheduled ${id} at ${dueAt === next ? 'the next 2 January' : iso(dueAt)}`))
  },
}

// A transform that feeds a pipeline. Their worker was killed after half of the input. Only records move event time.

/** Midnights in Berlin, from 28 March 2019. The fourth day has 23 hours. */
const MIDNIGHTS = range(9).map((day) => Date.UTC(2019, 2, 27 + day, day < 4 ? 23 : 22))
const [START, HALF, END] = [MIDNIGHTS[0], MIDNIGHTS[4] + 9 * HOUR, MIDNIGHTS[8] + 30 * DAY]
const use = (n, at, customer = `customer-${parseInt(digest(`${n}`).slice(0, 6), 16) % 5}`) => ({ id: `use-${n}`, customer, units: 1 + (n % 7), at, device: `meter-${n % 6}` })
const inOrder = range(300).map((n) => use(n, START + 30_000 + n * 0.5 * HOUR))
const [early, later] = [inOrder.filter(({ at }) => at < HALF), inOrder.filter(({ at }) => at >= HALF)]
const [lateBefore, lateAfter, rowless] = [use(1000, START + HOUR), use(1001, MIDNIGHTS[1] + HOUR), use(1002, HALF - 5 * HOUR, 'stranger')]
// Its window has been emitted, but is within the allowed lateness.
const correction = use(1003, MIDNIGHTS[4] - 2 * HOUR)
const priceRows = range(5).flatMap((i) => [START - DAY, MIDNIGHTS[2] + HOUR, MIDNIGHTS[5] + HOUR].map((at, version) => ({ key: `customer-${i}`, timestamp: at, value: 10 * version + i + 1 })))
  .sort((a, b) => a.timestamp - b.timestamp)
const emptySum = () => ({ cents: 0n, ids: new Set(), devices: new Map(), last: new Date(0), marks: Buffer.alloc(1) })
function addUse(sum, { id, device, at, cents }) {
  sum.marks[0] ^= cents
  return { ...sum, cents: sum.cents + BigInt(cents), ids: sum.ids.add(id), devices: sum.devices.set(device, (sum.devices.get(device) ?? 0) + 1),
    last: new Date(Math.max(sum.last.getTime(), at)) }
}
const sumText = ({ cents, ids, devices, last, marks }) => `${cents} ${ids.size} ${[...devices].sort().join(';')} ${last.toISOString()} ${marks.toString('hex')}`
const windowText = ({ start, end, value, replaces = [] }) => `${iso(start)} ${iso(end)} ${sumText(value)}${replaces.map((old) => ` replaces ${old.value.cents}`)}`
const balances = store('balances', json())
const timed = { idleMs: Infinity, transactionTimeoutMs: 300_000 }

function startRuns() {
  const [first, second] = ['cleaner', 'billing'].map((group) => new Consumer({ ...options, group, groupInstanceId: 'worker-1' }))
  const priced = stream(typed('usage'))
    .deduplicate('seen', { id: ({ value }) => value.id, withinMs: 10 * DAY })
    .keyBy('customer', ({ value }) => value.customer)
    .joinTable('priced', typed('prices'), { combine: (value, price) => ({ ...value, cents: value.units * price }) })
  const billing = priced
    .aggregate('daily', { window: { calendar: 'day', timeZone: 'Europe/Berlin', graceMs: HOUR, allowedLatenessMs: DAY }, initial: emptySum, add: (sum, { value }) => addUse(sum, value) })
    .process('totals', { stores: [balances], order: 'arrival',
      onRecord({ key, value }, { state, timers, output }) {
        output.send(typed('invoices'), { key, value: windowText(value) })
        if (state.get(balances) === undefined) timers.set('statement', { eventTime: END - 10 * DAY })
        state.set(balances, (state.get(balances) ?? 0n) + value.value.cents - (value.replaces?.[0].value.cents ?? 0n))
      },
      onTimer: ({ name }, { state, emit }) => emit(`${name} ${state.get(balances)}`) })
    .to(typed('invoices'))
  const runs = [first.transform(typed('raw'), ({ key, value }, output) => void output.send(typed('usage'), { key, value }), { ...timed, time: ({ value }) => value.at, outputs: ['usage'] }),
    second.pipeline(billing, { ...timed, stateDirectory: `${here}/state`, stateBytesMax: 1024 })]
  return { runs, close: () => Promise.all([first.close(), second.close()]) }
}

/** The same results, from a plain computation. */
function plainInvoices() {
  const priced = (value) => ({ ...value, cents: value.units * priceRows.findLast(({ key, timestamp }) => key === value.customer && timestamp <= value.at).value })
  return [...Map.groupBy(inOrder.map(priced), ({ customer }) => customer)].flatMap(([key, own]) => {
    const extra = key === correction.customer ? [priced(correction)] : []
    const windowOf = (uses, day) => ({ start: MIDNIGHTS[day], end: MIDNIGHTS[day + 1], value: uses.filter(({ at }) => at >= MIDNIGHTS[day] && at < MIDNIGHTS[day + 1]).reduce(addUse, emptySum()) })
    const windows = [...range(8).map((day) => windowOf(own, day)).filter(({ value }) => value.ids.size > 0), ...extra.map(() => ({ ...windowOf([...own, ...extra], 3), replaces: [windowOf(own, 3)] }))]
    return [...windows.map(windowText), `statement ${[...own, ...extra].reduce(addUse, emptySum()).cents}`].map((text) => `${key} ${text}`)
  }).sort()
}

const invoices = async () => (await all(typed('invoices'))).map(({ key, value }) => `${key} ${value}`).sort()
const lateRecords = async () => (await all('store.billing._late')).map((message) => {
  const { reason, step } = JSON.parse(message.header('millrace.late'))
  return `late record ${JSON.parse(message.value).id}, ${reason} in step ${step}`
})
const pipeline = {
  async begin() {
    const sendUses = (uses) => producer.sendMany(typed('raw'), uses.map((value) => ({ key: value.device, value })))
    const sendPrices = (from, to) => producer.sendMany(typed('prices'), [...priceRows.filter(({ timestamp }) => timestamp >= from && timestamp < to),
      ...range(2).map((partition) => ({ partition, key: `end-${partition}`, timestamp: to, value: 0 }))])
    for (const name of ['raw', 'usage', 'prices']) await create(name, 2)
    await create('invoices')
    // The last three hours of usage wait for the table.
    await sendPrices(0, HALF - 3 * HOUR)
    await sendUses([...early, early[200], lateBefore, rowless])
    await workAndDie('pipeline')
    await sendPrices(HALF - 3 * HOUR, END)
    await sendUses([correction, lateAfter, early[100], early.at(-1), ...later, ...range(6).map((n) => use(2004 + n, END, 'customer-0'))])
  },
  async work() {
    const { runs } = startRuns()
    await until(async () => runs.every((run) => run.status().lag === 0) && runs[1].status().keyedState.late === 2 && (await invoices()).length === 20)
  },
  async finish() {
    const [wanted, before] = [plainInvoices(), await invoices()]
    const { runs, close } = startRuns()
    await Promise.all(runs.map(({ ready }) => ready))
    // The statements come last.
    await until(async () => (await invoices()).filter((line) => line.includes('statement')).length >= 5).catch(() => undefined)
    await until(() => runs.every((run) => run.status().lag === 0))
    const { late } = runs[1].status().keyedState
    await close()
    const found = await invoices()
    console.log(`billing goes on from ${before.length} to ${found.length} results of ${wanted.length}, ${late} late, ${digest(found.join('\n'))}`)
    for (const line of wanted.filter((line) => !found.includes(line)).slice(0, 5)) console.log(`billing lacks ${line}`)
    for (const line of found.filter((line) => !wanted.includes(line)).slice(0, 5)) console.log(`billing has wrongly ${line}`)
    printSorted(await lateRecords())
  },
}

// Three days of backups. `events` is tiered in merged objects, `orders` was deleted and restored, and `audit` got deleted records back.

const record = (n) => ({ partition: 0, key: `key-${n}`, timestamp: START + 1000 * n, value: `${n} `.repeat(20), headers: { n: `${n}` } })
const summary = async (name) => {
  const records = await all(name)
  return `${records.length} records, ${records[0].offset}..${records.at(-1).offset}, ${digest(records.map(({ offset, key, value }) => `${offset} ${key} ${value}`).join('\n'))}`
}
const backups = async () => (await millrace('backup list')).backups
const history = {
  async begin() {
    const advance = async (ms) => (writeFileSync(process.env.SKEW, `${Number(readFileSync(process.env.SKEW, 'utf8')) + ms}`), sleep(3000))
    const teller = new Producer({ ...options, transactionalId: 'events-1' })
    let n = 0
    /** Each round becomes a small object. */
    const write = async (rounds) => {
      for (const _ of range(rounds)) {
        if (n % 12 < 9) await producer.sendMany('events', range(3).map(() => record(n++)))
        else await teller.transaction(async (tx) => {
          await Promise.all(range(3).map(() => tx.send('events', record(n++))))
          if (n % 24 === 0) throw new RangeError('aborted')
        }).catch((error) => { if (!(error instanceof RangeError)) throw error })
        await sleep(400)
      }
      for (const name of ['orders', 'audit']) await producer.sendMany(name, range(10, n).map(record))
      return (await millrace('backup now')).backupId
    }
    await create('events', 1, { 'remote.storage.enable': 'true', 'local.retention.bytes': '1', 'segment.ms': '20000' })
    for (const name of ['orders', 'audit']) await create(name)
    await write(10)
    // It is not the first of its hour, so only the pin keeps it. It alone has the first records of `events`.
    await millrace(`backup pin ${await write(10)}`)
    await advance(HOUR)
    await write(20)
    await admin.deleteRecords([{ topic: 'events', partition: 0, before: 7 }])
    await advance(DAY)
    await admin.alterGroupOffsets('shipping', [{ topic: 'orders', partition: 0, offset: 25 }])
    const beforeMistakes = await write(20)
    await producer.sendMany('orders', range(5, 5000).map(record))
    await admin.deleteTopics(['orders'])
    await admin.deleteRecords([{ topic: 'audit', partition: 0, before: 33 }])
    await sleep(3000)
    for (const name of ['orders', 'audit']) await millrace(`topic restore ${name} --backup ${beforeMistakes}`)
    await advance(DAY)
    await write(5)
    await teller.close()
  },
  async finish() {
    const names = ['events', 'orders', 'audit']
    const before = await Promise.all(names.map(summary))
    await producer.sendMany('events', [record(9000)])
    console.log(`the next order gets offset ${(await producer.send('orders', record(9000))).offset}`)
    if (parts.includes('restored')) return
    // A new backup makes two of the five old ones expire. Their deletion must spare what pins and restored topics need.
    await millrace('backup now')
    let old = []
    await until(async () => (old = (await backups()).filter(({ backupAtMs }) => backupAtMs < Date.UTC(2020, 0, 4))).length <= 3 || sleep(2000))
    const pinned = old.find(({ pins }) => pins.some(({ reason }) => reason === 'user'))
    await sleep(3000)
    await millrace(`topic restore events --backup ${pinned.backupId} --as pinned`)
    console.log(`the pinned backup has ${await summary('pinned')}`)
    console.log(`the new backup is whole, ${(await millrace('backup verify')).ok}`)
    console.log(`audit is as before, ${(await summary('audit')) === before[2]}`)
  },
}

// A scrub pass was under way when the cluster was killed. Each replica of `ledger` has another corrupt batch.

const scrub = {
  async finish() {
    const { nodes } = await admin.describeScrub()
    for (const { nodeId, hasCompletedPass } of nodes.filter(({ nodeId }) => nodeId < 100)) console.log(`node ${nodeId} has completed a pass, ${hasCompletedPass}`)
    await millrace('scrub start --topic ledger --wait')
    for (const { nodeId, partitions } of (await admin.describeScrub()).nodes) console.log(`node ${nodeId} has ${partitions.unrepaired} unrepaired, ${partitions.lost} lost`)
    console.log(`after the lost offsets, the next record gets ${(await producer.send('single', { value: 'next' })).offset}`)
  },
}

const known = { shares, jobs, schedules, pipeline, history, scrub }
if (step === 'work') {
  await known[process.argv[4]].work()
  await sleep(6000)
  process.kill(process.pid, 'SIGKILL')
}
for (const name of parts) await known[name]?.[step]?.()
await Promise.all([admin.close(), producer.close(), reader.close()])
// The share group's member stays connected, and holds its records.
if (step === 'begin') console.log('begun')
