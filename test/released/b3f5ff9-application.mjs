/**
 * The application that filled this archive, with release 0.6.0. `open-old-data` lets it finish its work, and compares what it prints with
 * the manifest. The file `parts` names the parts that the archive has.
 *
 *   node application.mjs begin|finish BOOTSTRAP
 *
 * CLIENTS names the module `millrace`, PROGRAM its command line, and PACKAGES the folder with `postgres`, `feed` and `webhook`.
 * `finish` judges only by outcomes, through documented calls, so a release may migrate its internal topics and tables.
 */
import { execFile, fork } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'

const { Admin, Consumer, json, nullable, Producer, store, stream, string, topic } = await import(process.env.CLIENTS)
const load = (name) => import(`${process.env.PACKAGES}/${name}/dist/index.js`)
const require = createRequire(`${process.env.PACKAGES}/postgres/`)
const [step, bootstrap] = process.argv.slice(2)
// A dead letter stores its error's stack, with paths.
if (step !== 'finish') Error.stackTraceLimit = 0
const here = import.meta.dirname
const parts = readFileSync(`${here}/parts`, 'utf8').trim().split(/\s+/)
const loginOf = (username) => ({ bootstrap, noBrokerTimeoutMs: 300_000, apiTimeoutMs: 300_000, unknownTopicTimeoutMs: 60_000,
  ...(parts.includes('logins') && { sasl: { mechanism: 'scram-sha-512', username, password: `throw-away-${username}` } }) })
const options = loginOf('admin')
const [admin, producer, reader] = [new Admin(options), new Producer({ ...options, maxBlockMs: 300_000 }), new Consumer(options)]

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000]
const range = (length, from = 0) => Array.from({ length }, (_, i) => from + i)
const digest = (text) => createHash('sha256').update(text).digest('hex')
const iso = (time) => new Date(time).toISOString()
const typed = (name) => topic(name, { key: string(), value: nullable(json()) })
const all = (from, consumer = reader) => Array.fromAsync(consumer.read(from, { from: 'earliest', until: 'end' }))
const create = (name, partitions = 1, configs = {}) => admin.createTopics([{ name, partitions, configs }])
const printSorted = (lines) => lines.toSorted().forEach((line) => console.log(line))
const hang = () => new Promise(() => undefined)

/** `finish` goes on after a wait in vain, so that the difference shows what is missing. */
let patienceMs = Number(process.env.PATIENCE_MS ?? 240_000)
async function until(condition) {
  for (const end = Date.now() + patienceMs; !(await condition()); await sleep(250)) {
    if (Date.now() < end) continue
    if (step !== 'finish') throw new Error(`never true: ${condition}`)
    patienceMs = 5000
    return console.log(`never true, ${String(condition).replaceAll(/\s+/g, ' ')}`)
  }
}

/** Prints how two lists differ, apart from their order. */
function compare(what, found, wanted) {
  const extra = [...found]
  const missing = wanted.filter((line) => !extra.includes(line) || !extra.splice(extra.indexOf(line), 1))
  console.log(`${what} has ${found.length} of ${wanted.length}, ${missing.length} missing, ${extra.length} wrong`)
  for (const line of missing.slice(0, 3)) console.log(`${what} lacks ${line}`)
  for (const line of extra.slice(0, 3)) console.log(`${what} has wrongly ${line}`)
}

const millrace = (line) => promisify(execFile)(process.execPath,
  [process.env.PROGRAM, ...line.split(' '), '--bootstrap', bootstrap, '--timeout', '300000', '--command-config', `${here}/secrets/client.properties`])

/** Runs a part's `work` in a process that is then killed. */
async function workAndDie(part) {
  const [, signal] = await once(fork(import.meta.filename, ['work', bootstrap, part]), 'exit')
  if (signal !== 'SIGKILL') throw new Error('the worker has failed')
}

// What a secured cluster stores at feature level 5: address ranges in ACLs, and the owners of topics, groups and transactional ids.

const logins = {
  async begin() {
    await admin.setScramUsers(['shop', 'intern'].map((name) => ({ name, password: `throw-away-${name}` })))
    for (const name of ['notices', 'salaries', 'plans']) await create(name), await producer.sendMany(name, range(4).map((n) => ({ value: `${name}-${n}` })))
    for (const line of ['--operation read --topic notices --host 127.0.0.0/8', '--operation read --topic plans --host 10.0.0.0/8', '--operation read --topic salaries',
      '--deny --operation read --topic salaries --host 127.0.0.0/24', '--operation read --group shoppers', '--producer --topic receipts --transactional-id shop-1'])
      await millrace(`acl add shop ${line}`)
    await using shop = new Producer({ ...loginOf('shop'), transactionalId: 'shop-1' })
    await shop.send('receipts', { value: 'first' })
    await shop.transaction((transaction) => transaction.send('receipts', { value: 'second' }))
    await using shopAdmin = new Admin(loginOf('shop'))
    await shopAdmin.alterGroupOffsets('shoppers', [{ topic: 'notices', partition: 0, offset: 3 }])
  },
  async finish() {
    await using consumer = new Consumer(loginOf('shop'))
    for (const name of ['notices', 'plans', 'salaries'])
      console.log(`shop reads ${name}, ${await all(name, consumer).then(({ length }) => `${length} records`, ({ code }) => code)}`)
    await using shop = new Producer({ ...loginOf('shop'), transactionalId: 'shop-1' })
    await shop.transaction((transaction) => transaction.send('receipts', { value: 'third' }))
    await until(async () => (await all('receipts')).length === 3)
    console.log(`receipts are ${(await all('receipts')).map(({ value }) => value)}`)
  },
}

// Three queues whose workers were killed. A job's key says what had become of it.

const OWN_RETRIES = {
  'own-delay': { attempts: 2, backoffMs: 50, delaysMs: [HOUR, 100] },
  'own-attempts': { attempts: 4, backoffMs: 10 },
  'due-while-paused': { attempts: 2, backoffMs: 20_000 },
}
const add = (name, ...keys) => producer.sendMany(typed(name), keys.map((key) =>
  ({ key, value: { name, key }, headers: { trace: `größer ${key}` }, retry: OWN_RETRIES[key] })))
const workerOf = (group) => new Consumer({ ...options, group })
const queueOf = (name, group = 'mailer') => reader.jobs(typed(name), { group })
const lettersOf = (group) => reader.deadLetters({ group })
const isRetriable = (error) => error instanceof RangeError

function startWorkers(handler) {
  const consumers = ['mailer', 'archiver', 'crew'].map(workerOf)
  const common = { concurrency: 8, timeoutMs: DAY }
  const runs = [
    consumers[0].work(['urgent', 'mails', 'bulk'].map(typed), handler,
      { ...common, prioritized: true, retry: { attempts: 3, backoffMs: HOUR, when: isRetriable }, onFailure: 'dead-letter' }),
    consumers[1].work(typed('scans'), handler, { ...common, retry: { attempts: 1, delaysMs: [HOUR, DAY] }, onFailure: 'dead-letter' }),
    // The broker writes the dead letters of this group.
    consumers[2].work(typed('tasks'), handler, { ...common, retry: { attempts: 1 }, onFailure: 'skip' }),
  ]
  return { runs, close: () => Promise.all(consumers.map((consumer) => consumer.close())) }
}

const jobs = {
  async begin() {
    for (const name of ['urgent', 'mails', 'bulk', 'scans', 'tasks']) await create(name, name === 'mails' ? 2 : 1)
    await add('urgent', 'done', 'running', 'backoff')
    await add('mails', 'done', 'running', 'backoff', 'postponed', 'own-delay', 'dead', 'dead-redriven', 'dead-discarded', 'done-too')
    await add('bulk', 'done', 'backoff', 'due-while-paused')
    await add('scans', 'done', 'delay', 'delay-too')
    await add('tasks', 'done', 'dead', 'dead-too')
    await lettersOf('crew').enable()
    await workAndDie('jobs')
    await lettersOf('mailer').redrive({ filter: ({ key }) => `${key}` === 'dead-redriven' })
    await lettersOf('mailer').discard({ filter: ({ key }) => `${key}` === 'dead-discarded' })
    for (const name of ['urgent', 'mails', 'bulk', 'scans', 'tasks']) await add(name, 'waiting')
    await add('mails', 'own-attempts')
  },
  async work() {
    const { runs } = startWorkers(({ key }, { postpone }) => {
      if (key === 'running') return hang()
      if (key === 'postponed') return postpone(HOUR)
      if (!key.startsWith('done')) throw key.startsWith('dead') ? new TypeError('no such address') : new RangeError('mailbox full')
    })
    await until(async () => (await queueOf('bulk').counts()).delayed === 2)
    await queueOf('bulk').pause()
    await until(async () => (await queueOf('bulk').counts()).waiting === 1 && (await lettersOf('crew').count()).total === 2)
    // The broker can't write the next dead letters, so their records wait.
    await admin.alterConfigs([{ type: 'topic', name: 'dlq.crew', set: { 'errors.deadletterqueue.group.enable': 'false' } }])
    await sleep(2000)
    await add('tasks', 'dead-unwritten', 'done-too', 'dead-unwritten-too')
    await until(() => runs[2].status().skipped === 4 && runs[0].status().running === 2 && runs[0].status().deadLettered === 3 && runs[1].status().delayed === 2)
  },
  async finish() {
    const got = []
    const { close } = startWorkers((message, { number, id }) => {
      const { topic, key, value } = message
      const isWhole = value.name === topic && value.key === key && message.header('trace') === `größer ${key}`
      got.push(`job ${topic} ${key} runs as ${id.replace(/\/\w{32}$/, '')}, attempt ${number}${isWhole ? '' : ', but has changed'}`)
      if (key.startsWith('own') && number < 4) throw new RangeError('mailbox full')
    })
    const countOf = (names) => got.filter((line) => names.test(line)).length
    await lettersOf('crew').enable()
    await until(() => countOf(/^job (urgent|mails|scans|tasks)/) >= 18)
    await sleep(2000)
    console.log(`the paused queue has run ${countOf(/^job bulk/)} jobs, and is paused, ${await queueOf('bulk').isPaused()}`)
    await queueOf('bulk').resume()
    // A broker may write a dead letter twice.
    const describe = async (group) => [...new Set((await Array.fromAsync(lettersOf(group).list())).map(({ key, failure: { origin, exception } }) =>
      `${group} has the dead letter ${key} from ${origin.topic}-${origin.partition}@${origin.offset} ${exception}`.trim()))]
    await until(async () => (await describe('crew')).length >= 4)
    for (const group of ['mailer', 'crew']) printSorted(await describe(group)), await lettersOf(group).redrive()
    await until(() => got.length >= 26)
    await sleep(3000)
    await close()
    printSorted(got)
    for (const name of ['urgent', 'mails', 'bulk', 'scans', 'tasks']) {
      const queue = queueOf(name, { scans: 'archiver', tasks: 'crew' }[name])
      for (const state of ['waiting', 'active', 'delayed'])
        for (const { key } of await queue.list({ state })) console.log(`job ${name} ${key} stays ${state}`)
    }
  },
}

// Scheduled messages with owners. The user `intern` was deleted, which holds its schedule. The scheduler has not read the last calls.

const [NEVER, PERIOD] = [Date.UTC(2200, 0, 1), 100 * DAY]
const note = (value) => ({ key: 'ada', value })
const scheduled = () => reader.scheduled('reminders')
const sentOf = async (id) => (await all('reminders')).filter((message) => message.header('millrace.schedule.id') === id)
const heldBy = async (id) => (await scheduled().list({ id }))[0]?.heldBy
const schedules = {
  async begin() {
    await create('reminders')
    for (const user of ['shop', 'intern']) await millrace(`acl add ${user} --producer --schedule --topic reminders`)
    await using shop = new Producer(loginOf('shop'))
    await using intern = new Producer(loginOf('intern'))
    // No cron expression has this interval.
    await shop.schedule('reminders', note('every'), { everyMs: PERIOD, missed: 'all', id: 'every' })
    await shop.schedule('reminders', note('first'), { at: NEVER, id: 'unique', deduplicateBy: 'id' })
    await shop.schedule('reminders', note('hurried'), { at: NEVER, id: 'hurried' })
    await intern.schedule('reminders', note('single'), { delayMs: DAY, id: 'single' })
    await intern.schedule('reminders', note('held'), { everyMs: 2000, id: 'held' })
    await workAndDie('schedules')
    await scheduled().sendNow('hurried')
    await shop.schedule('reminders', note('every'), { everyMs: PERIOD + DAY, missed: 'all', id: 'every-unread' })
    await shop.schedule('reminders', note('second'), { delayMs: 0, id: 'unique', deduplicateBy: 'id' })
  },
  async work() {
    reader.runScheduler('reminders')
    await until(async () => (await sentOf('held')).length >= 2)
    await admin.deleteScramUsers(['intern'])
    await until(async () => (await heldBy('held')) === 'user-deleted')
  },
  async finish() {
    const before = (await sentOf('held')).length
    const run = reader.runScheduler('reminders')
    const multiplesOf = (ms) => range(1000, Math.ceil(Date.UTC(2020, 0, 2) / ms)).map((n) => n * ms).filter((time) => time < Date.now())
    const periods = { every: PERIOD, 'every-unread': PERIOD + DAY }
    const wanted = before + 2 + Object.values(periods).flatMap(multiplesOf).length
    await until(async () => (await all('reminders')).length >= wanted && (await scheduled().status()).unread === 0)
    await sleep(3000)
    for (const [id, ms] of Object.entries(periods)) {
      const times = (await sentOf(id)).map((message) => Number(message.header('millrace.schedule.due'))).sort((a, b) => a - b)
      console.log(`sent ${id} for ${`${times}` === `${multiplesOf(ms)}` ? 'each multiple of its interval' : times.map(iso)}`)
    }
    for (const id of ['unique', 'hurried', 'single']) console.log(`sent ${id} as [${(await sentOf(id)).map(({ key, value }) => `${key} ${value}`)}]`)
    console.log(`sent held ${before} times before, and ${(await sentOf('held')).length - before} times since`)
    printSorted((await scheduled().list()).map(({ id, owner, heldBy, everyMs, dueAt, value }) =>
      `still scheduled ${id} ${value} of ${owner}, ${everyMs === null ? `at ${iso(dueAt)}` : `every ${everyMs} ms`}, held by ${heldBy}`))
    console.log(`shop's recurring schedules are ${(await scheduled().cancelByOwner('shop')).toSorted()}`)
    await run.close()
  },
}

// A pipeline with branches, killed after half of its input. One partition behind its `keyBy` stood at a failing record, in the middle of
// the records that it had packed. Sorted records, unfinished calls of a `map`, and a redriven record without a table row were waiting.

const START = Date.UTC(2019, 5, 1)
const [COUNT, HALF, END] = [1200, START + 600 * MINUTE, START + 30 * DAY]
const CUSTOMERS = [...range(5).map((i) => `customer-${i}`), 'stranger']
const uses = range(COUNT).map((n) => ({ n, id: digest(`${n}`).slice(0, 40), units: 1 + (n % 7), at: START + n * MINUTE - (n % 5) * 90_001,
  customer: n === 100 ? 'stranger' : CUSTOMERS[parseInt(digest(`${n}`).slice(0, 6), 16) % 5] }))
const rows = [...CUSTOMERS.slice(0, 5).flatMap((key, i) => [START - DAY, START + 5 * HOUR, START + 15 * HOUR].map((timestamp, version) => ({ key, timestamp, value: 10 * version + i + 1 }))),
  { key: 'stranger', timestamp: START + 6 * HOUR, value: 99 }].sort((a, b) => a.timestamp - b.timestamp)
const deviceOf = ({ n }) => `meter-${n % 6}`
const check = ({ n }) => (n % 50 === 0 ? null : 2 * n)
const link = (chain, { n }) => digest(`${chain} ${n}`).slice(0, 8)
const shiftText = (start, ids) => `${iso(start)} ${ids.length} ${digest(`${ids.toSorted()}`).slice(0, 8)}`
const chains = store('chains', json())

function startPipeline(isHalting) {
  const consumer = new Consumer({ ...options, group: 'billing', groupInstanceId: 'worker-1' })
  const records = stream(typed('usage'), { time: ({ value }) => value.at }).filter(({ value }) => value.n >= 0)
  const byCustomer = records.keyBy('customer', ({ value }) => value.customer).filter(({ value }) => {
    if (isHalting && value.n === 450) throw new RangeError('the database is away')
    return true
  })
  const run = consumer.pipeline([
    records.map('checked', async ({ value }) => (isHalting && value.n >= 588 ? hang() : check(value)), { concurrency: 4 }).to('checks'),
    byCustomer.aggregate('total', { initial: () => ({ count: 0, units: 0 }), add: ({ count, units }, { value }) => ({ count: count + 1, units: units + value.units }) }).to(typed('totals')),
    byCustomer.aggregate('shift', { window: { sizeMs: 12 * HOUR, graceMs: HOUR }, initial: () => [], add: (ids, { value }) => (ids.push(value.id), ids) })
      .map(({ value }) => shiftText(value.start, value.value)).to(typed('shifts')),
    byCustomer.joinTable('priced', typed('prices'), { graceMs: HOUR, combine: ({ n, units }, price) => `${n} ${units * price}` }).to(typed('charges')),
    byCustomer.process('chained', { stores: [chains], order: 'event-time', graceMs: 2 * HOUR, onRecord({ value }, { state, emit }) {
      state.set(chains, link(state.get(chains) ?? '', value))
      emit(`${value.n} ${state.get(chains)}`)
    } }).to(typed('ledger')),
  ], { idleMs: Infinity, transactionTimeoutMs: 300_000, retry: { attempts: Infinity, backoffMs: 500, backoffMaxMs: 500 }, stateDirectory: `${here}/state`, stateBytesMax: 4096 })
  return { consumer, run }
}

/** The same results, from a plain computation. */
function plainResults() {
  const byCustomer = [...Map.groupBy(uses.toSorted((a, b) => a.at - b.at), ({ customer }) => customer)]
  const priceOf = ({ customer, at }) => (rows.findLast(({ key, timestamp }) => key === customer && timestamp <= at) ?? rows.find(({ key }) => key === customer)).value
  return {
    checks: uses.map((use) => `${deviceOf(use)} ${check(use)}`),
    totals: byCustomer.flatMap(([key, own]) => own.map((_, i) => `${key} ${i + 1}`)),
    shifts: byCustomer.flatMap(([key, own]) => [...Map.groupBy(own, ({ at }) => at - (at % (12 * HOUR)))].map(([start, some]) => `${key} ${shiftText(start, some.map(({ id }) => id))}`)),
    charges: uses.map((use) => `${use.customer} ${use.n} ${use.units * priceOf(use)}`),
    ledger: byCustomer.flatMap(([key, own]) => own.reduce((lines, use) => [...lines, `${key} ${use.n} ${link(lines.at(-1)?.slice(-8) ?? '', use)}`], [])),
  }
}

const resultsOf = async (name) => (await all(topic(name, { key: string(), value: json() }))).map(({ key, value }) => `${key} ${value?.count ?? value}`)
const pipeline = {
  async begin() {
    const sendUses = (some) => producer.sendMany(typed('usage'), some.map((value) => ({ key: deviceOf(value), value })))
    const sendPrices = (from, to) => producer.sendMany(typed('prices'), [...rows.filter(({ timestamp }) => timestamp >= from && timestamp < to),
      ...range(2).map((partition) => ({ partition, key: `end-${partition}`, timestamp: to, value: 0 }))])
    for (const name of ['usage', 'prices']) await create(name, 2)
    for (const name of Object.keys(plainResults())) await create(name)
    await sendPrices(0, HALF), await sendUses(uses.slice(0, COUNT / 2))
    await workAndDie('pipeline')
    if ((await reader.deadLetters({ group: 'billing', topic: 'store.billing._late' }).redrive()).sent !== 1) throw new Error('nothing was redriven')
    await sendPrices(HALF, END), await sendUses(uses.slice(COUNT / 2))
    await producer.sendMany(typed('usage'), range(2).map((partition) => ({ partition, key: `end-${partition}`, value: { n: -1, at: END } })))
  },
  async work() {
    const { run } = startPipeline(true)
    await until(async () => run.status().failed > 3 && run.status().keyedState.late === 1 && (await resultsOf('checks')).length === 588)
  },
  async finish() {
    const wanted = Object.entries(plainResults())
    const { consumer, run } = startPipeline(false)
    await run.ready
    for (const [name, lines] of wanted) await until(async () => (await resultsOf(name)).length >= lines.length)
    await until(() => run.status().lag === 0)
    for (const key of CUSTOMERS) {
      const units = uses.filter(({ customer }) => customer === key).reduce((sum, use) => sum + use.units, 0)
      console.log(`the total of ${key} is ${(await run.query('total', key)).value?.units} of ${units} units`)
    }
    await consumer.close()
    for (const [name, lines] of wanted) compare(name, await resultsOf(name), lines)
    console.log(`checks has ${(await all('checks')).filter(({ value }) => value === null).length} tombstones`)
  },
}

// A web application. Its relay was killed after it had published a batch, and before it had deleted the batch's rows. Its consumer was
// killed after some effects, and before their commit. The file `database.sql` is a dump of its PostgreSQL database.

const payment = (n) => ({ key: `customer-${n % 3}`, value: { n, cents: 100 + n }, headers: { trace: `größer ${n}`, bytes: Buffer.from([0, 255, n]) } })
const paymentText = ({ key, value }, trace, bytes) => `${key} ${value?.n} ${value?.cents} ${trace} ${bytes?.toString('hex')}`
const PAYMENTS = 30
const SECRET = `whsec_${Buffer.alloc(32).toString('base64')}`
const { Outbox, once: onlyOnce, outboxIdOf } = parts.includes('web') ? await load('postgres') : {}
const openPool = () => new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })

/** Two effects for each payment: one with the outbox's id as its key, and one with the attempt's id as 0.6.0 stored it, without the hash. */
function startBooking(database, afterwards) {
  const consumer = new Consumer({ ...options, group: 'bookkeeper', groupInstanceId: 'worker-1', commitIntervalMs: HOUR })
  const run = consumer.run(typed('payments'), async (message, { id }) => {
    for (const [book, key] of [['by-row', outboxIdOf(message)], ['by-attempt', id.replace(/\/\w{32}$/, '')]])
      await onlyOnce(database, `${book}:${key}`, (sql) => sql.query('INSERT INTO bookings VALUES ($1, $2)', [book, message.value?.n ?? -1]))
    await afterwards?.()
  }, { timeoutMs: 200_000, onFailure: 'stop' })
  return { consumer, run }
}

/** The ids by which the receiver of a webhook finds duplicates. */
async function webhookIds(group) {
  const ids = []
  const server = createServer((request, response) => (ids.push(request.headers['webhook-id']), request.resume(), response.writeHead(204).end()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  await using consumer = new Consumer({ ...options, group })
  consumer.run(typed('orders'), (await load('webhook')).webhook({ url: `http://127.0.0.1:${server.address().port}/`, secret: SECRET }))
  await until(() => new Set(ids).size >= 20)
  server.close()
  return [...new Set(ids)].sort()
}

const web = {
  async begin() {
    await create('payments', 2), await create('orders', 3), await create('reminders'), await create('scans', 1, { 'max.message.bytes': '2000' })
    const [outbox, pool] = [new Outbox({ name: 'shop' }), openPool()]
    await pool.query(`${outbox.ddl()} CREATE TABLE effects (key text PRIMARY KEY, done_at timestamptz NOT NULL DEFAULT now()); CREATE TABLE bookings (book text, n integer)`)
    await workAndDie('web')
    const sql = await pool.connect()
    await sql.query('DROP FUNCTION refuse CASCADE; BEGIN')
    for (const n of range(10, 20)) await outbox.send(sql, typed('payments'), payment(n))
    await outbox.send(sql, typed('payments'), { key: 'customer-0', value: null, partition: 1, timestamp: 1e12 })
    for (const id of ['right', 'cancelled']) await outbox.schedule(sql, 'reminders', note(id), { at: Date.UTC(2020, 0, 5), id })
    await outbox.schedule(sql, 'reminders', note('far'), { at: NEVER, id: 'far' })
    await outbox.cancelScheduled(sql, 'reminders', 'cancelled')
    await sql.query('COMMIT')
    sql.release(), await pool.end()

    const orders = (from) => producer.sendMany(typed('orders'), range(10, from).map((n) => ({ key: `customer-${n % 4}`, value: n })))
    await orders(0)
    await using feed = new (await load('feed')).Feed(reader, typed('orders'))
    const cursor = await feed.cursor()
    await orders(10)
    writeFileSync(`${here}/clients.json`, JSON.stringify({ cursor, webhookIds: await webhookIds('first-receiver') }))
  },
  async work() {
    const [outbox, pool] = [new Outbox({ name: 'shop' }), openPool()]
    const sql = await pool.connect()
    const relay = outbox.relay({ ...options, pool, onFailure: 'dead-letter' })
    for (const n of range(10)) await outbox.send(sql, typed('payments'), payment(n))
    await outbox.send(sql, 'scans', { key: 'large', value: 'x'.repeat(3000) })
    await until(async () => (await relay.status()).backlog === 0)
    await relay.close()
    // The next relay can publish the next rows, but not delete them.
    await sql.query(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''refused''; END';
      CREATE TRIGGER refuse BEFORE DELETE ON shop_outbox FOR EACH ROW EXECUTE FUNCTION refuse()`)
    for (const n of range(10, 10)) await outbox.send(sql, typed('payments'), payment(n))
    outbox.relay({ ...options, pool })
    await until(async () => (await all('payments')).length === 20)
    let booked = 0
    startBooking(pool, () => ++booked === 14 && hang())
    await until(() => booked === 14)
  },
  async finish() {
    const database = new (require('@electric-sql/pglite').PGlite)()
    const outbox = new Outbox({ name: 'shop' })
    await database.exec(readFileSync(`${here}/database.sql`, 'utf8'))
    // A release may migrate the tables here, or when its relay starts.
    await database.exec(`RESET ALL; ${outbox.ddl()}`)
    const relay = outbox.relay({ ...options, pool: database, onFailure: 'dead-letter' })
    await database.transaction((sql) => outbox.send(sql, typed('payments'), payment(PAYMENTS)))
    await until(async () => (await relay.status()).backlog === 0)
    console.log(`the outbox has ${(await relay.status()).deadLetters} dead letter`)
    await relay.close()
    await until(async () => (await all('payments')).length >= PAYMENTS + 2)
    const payments = await all(typed('payments'))
    compare('payments', payments.map((message) => paymentText(message, message.header('trace'), message.headers.find(({ key }) => key === 'bytes')?.value)),
      [...range(PAYMENTS + 1).map(payment).map((record) => paymentText(record, record.headers.trace, record.headers.bytes)), paymentText({ key: 'customer-0', value: null })])
    const isInOrder = [...Map.groupBy(payments.filter(({ value }) => value), ({ key }) => key).values()].every((own) => own.every(({ value }, i) => value.n > (own[i - 1]?.value.n ?? -1)))
    console.log(`each key is in order, ${isInOrder}; the tombstone is at ${payments.filter(({ value }) => !value).map(({ partition, timestamp }) => `${timestamp} in partition ${partition}`)}`)

    const { consumer, run } = startBooking(database)
    await run.ready
    await until(() => run.status().handled > 0 && run.status().lag === 0)
    await consumer.close()
    const { rows } = await database.query('SELECT book, n FROM bookings')
    compare('bookings', rows.map(({ book, n }) => `${book} ${n}`), ['by-row', 'by-attempt'].flatMap((book) => range(PAYMENTS + 2, -1).map((n) => `${book} ${n}`)))
    await database.close()

    const scheduler = reader.runScheduler('reminders')
    await until(async () => (await all('reminders')).length > 0 && (await scheduled().status()).unread === 0)
    console.log(`still scheduled ${(await scheduled().list()).map(({ id }) => id)}`)
    await scheduler.close()

    const stored = JSON.parse(readFileSync(`${here}/clients.json`, 'utf8'))
    await using feed = new (await load('feed')).Feed(reader, typed('orders'))
    const items = []
    let [cursor, isUpToDate] = [stored.cursor, false]
    await until(async () => {
      const response = await feed.respond(new Request(`http://localhost/orders?offset=${cursor}`), { filter: () => true, map: ({ value }) => value })
      if (response.ok) items.push(...(await response.json()))
      ;[cursor, isUpToDate] = [response.headers.get('stream-next-offset') ?? cursor, response.headers.has('stream-up-to-date')]
      return isUpToDate || [400, 410].includes(response.status)
    })
    console.log(`the stored cursor gets the orders ${items.toSorted((a, b) => a - b)}`)
    compare("the webhook's list of ids", await webhookIds('second-receiver'), stored.webhookIds)
  },
}

const known = { logins, jobs, schedules, pipeline, web }
if (step === 'work') {
  await known[process.argv[4]].work()
  await sleep(6000)
  process.kill(process.pid, 'SIGKILL')
}
for (const name of parts) await known[name][step]()
await Promise.all([admin.close(), producer.close(), reader.close()])
if (step === 'begin') console.log('begun')
