/** The dashboard's actions in a real browser, as a node serves them, and the guards around them. */
import { once } from 'node:events'
import { createServer, request as httpRequest, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ACTIONS } from '../../packages/dashboard/src/actions/action-table.ts'
import { type RunningServer, startEmbeddedServer } from '../../packages/server/src/index.ts'
import { notice, ready, runCommand } from '../rig/dashboard-dialog.ts'
import { openBrowser, openPage } from '../rig/dashboard-page.ts'

const browser = await openBrowser()
const HTTP = { 'http.listeners': '127.0.0.1:0' }
const BYTES = Buffer.from([0, 0xff, 0xfe, 0x41, 0x42, 0x80])

let server: RunningServer
let bootstrap: string
let admin: Admin
let producer: Producer
/** All tests use one tab, because a new one loads every script again. */
let tab: Awaited<ReturnType<typeof openPage>> | undefined

beforeAll(async () => {
  server = await startEmbeddedServer({ settings: HTTP })
  bootstrap = server.bootstrap
  admin = new Admin({ bootstrap })
  producer = new Producer({ bootstrap, lingerMs: 0 })
})

afterAll(async () => {
  await Promise.all([producer?.close(), admin?.close(), browser?.close()])
  await server?.close()
})

describe.skipIf(browser === null)('topics in the dashboard', () => {
  it('creates a topic and its first record with the keyboard alone', async () => {
    const page = await open('/')
    const opener = page.getByRole('button', { name: 'New topic' })
    await opener.press('Enter')
    await hasFocus(page.getByRole('dialog', { name: 'Create a topic' }).getByLabel('Name'))
    await page.keyboard.press('Escape')
    await hasFocus(opener)
    await opener.press('Enter')
    await hasFocus(page.getByLabel('Name'))
    await page.keyboard.press('Shift+Tab')
    expect(await page.locator('main :focus').count()).toBe(0)
    await page.getByLabel('Name').focus()
    await typeFields(page, 'fresh', '2')
    await page.getByText(`millrace topic create fresh --partitions 2 --bootstrap ${bootstrap}`).waitFor()
    await page.keyboard.press('Enter')
    await hasFocus(page.getByRole('heading', { name: 'fresh', level: 2 }))
    await page.getByRole('button', { name: 'Send the first record' }).press('Enter')
    await hasFocus(page.getByLabel('Key', { exact: true }))
    await typeFields(page, 'k', '', 'hello')
    await page.getByRole('button', { name: 'Send', exact: true }).press('Enter')
    await page.getByRole('link', { name: /hello/ }).waitFor()
    expect(await admin.listTopics()).toContainEqual(expect.objectContaining({ name: 'fresh', partitions: 2 }))
    expect(await stored('fresh')).toMatchObject([{ key: Buffer.from('k'), value: Buffer.from('hello') }])
  })

  it('deletes a topic only after its name is typed, and not a later one of that name', async () => {
    await filled('doomed', 3)
    const page = await open('/?topic=doomed')
    const confirm = async (): Promise<void> => {
      await page.getByRole('button', { name: 'Delete topic' }).click()
      await hasFocus(page.getByLabel('Type the topic’s name'))
      await page.keyboard.type('doome\nd')
      await ready(page, 'Delete the topic').waitFor()
    }
    await confirm()
    await admin.deleteTopics(['doomed'])
    await filled('doomed', 1)
    await page.keyboard.press('Enter')
    await page.getByRole('dialog').getByText('was deleted and created again').waitFor()
    expect(await stored('doomed')).toHaveLength(1)
    await page.getByRole('button', { name: 'Cancel' }).click()
    await confirm()
    await page.keyboard.press('Enter')
    await notice(page, 'Deleted doomed')
    await page.locator('.timeline').getByText('Deleted doomed').waitFor()
    expect((await admin.listTopics()).map(({ name }) => name)).not.toContain('doomed')
  })

  it('changes configs after a review, and refuses a bad value or one that has changed meanwhile', async () => {
    await admin.createTopics([{ name: 'tuned', configs: { 'segment.ms': '3600000' } }])
    const page = await open('/?topic=tuned')
    const save = async (value: string): Promise<void> => {
      await page.getByLabel('retention.ms', { exact: true }).fill(value)
      await page.getByRole('button', { name: 'Review changes' }).click()
      await page.getByText('Records beyond the new retention are deleted').waitFor()
      await page.getByRole('button', { name: 'Save' }).click()
    }
    await page.getByRole('button', { name: 'Configs' }).click()
    await page.getByRole('button', { name: 'Reset segment.ms' }).click()
    await save('soon')
    await page
      .getByRole('dialog')
      .getByRole('alert')
      .getByText(/retention\.ms/)
      .waitFor()
    await ready(page, 'Save').waitFor()
    await admin.alterConfigs([{ type: 'topic', name: 'tuned', set: { 'retention.ms': '7200000' } }])
    await page.getByRole('button', { name: 'Back' }).click()
    await save('60000')
    await page.getByText('retention.ms has changed in the meantime').waitFor()
    await page.getByRole('cell', { name: '7200000 (2 h)' }).waitFor()
    await page.getByText('millrace topic alter tuned --set retention.ms=60000 --unset segment.ms').waitFor()
    await page.getByRole('button', { name: 'Save' }).click()
    await notice(page, 'Changed retention.ms, segment.ms of tuned')
    expect(await ownConfigs(admin, 'tuned')).toEqual(['retention.ms=60000'])
  })
})

describe.skipIf(browser === null)('records in the dashboard', () => {
  it('shows bytes in hex, and sends them unchanged to another topic, as its command does', async () => {
    await admin.createTopics([
      { name: 'raw', partitions: 3 },
      { name: 'raw-copy', partitions: 1 },
    ])
    const headers = [
      { key: 'h', value: BYTES },
      { key: 'h', value: null },
    ]
    const record = { key: Buffer.from('\ufeffk'), value: BYTES, headers }
    await producer.send('raw', { partition: 2, ...record })
    const page = await open('/?topic=raw&record=2-0')
    await page
      .getByText(/^0000 +00 ff fe 41 42 80 +\.\.\.AB\.$/)
      .last()
      .waitFor()
    await page.getByRole('button', { name: 'Send to another topic' }).click()
    await page.getByLabel('Topic', { exact: true }).fill('raw-copy')
    await page.getByText('millrace produce raw-copy --json --raw').waitFor()
    await runCommand(page)
    await page.getByRole('button', { name: 'Send', exact: true }).click()
    await notice(page, 'Sent to raw-copy: partition 0, offset 1')
    expect(await stored('raw-copy')).toEqual([record, record])
  })

  it('folds large JSON, and unfolds what is asked for', async () => {
    await admin.createTopics([{ name: 'large', partitions: 1 }])
    const items = Array.from({ length: 20_000 }, (_, id) => ({ id, name: `item-${id}` }))
    await producer.send('large', { value: JSON.stringify({ order: 7, items }) })
    const page = await open('/?topic=large&record=0-0')
    await page.getByRole('button', { name: '[ 20,000 items ]' }).press('Enter')
    await hasFocus(page.getByRole('button', { name: '[', expanded: true }))
    await page.getByRole('button', { name: '… 19,800 more items' }).click()
    await page.getByRole('button', { name: '… 19,600 more items' }).waitFor()
    await page.getByRole('button', { name: '{ 2 fields }' }).last().click()
    await page.getByText('"item-399"').waitFor()
    await page.getByRole('button', { name: 'Show as hex' }).click()
    await page.getByText(/^0000 +7b 22 6f/).waitFor()
  })
})

describe.skipIf(browser === null)('offsets in the dashboard', () => {
  it('resets offsets by a plan, and refuses a plan that is out of date', async () => {
    const group = "-it's $(mine)"
    await filled('ledger', 10)
    await commit(group, 'ledger', 8)
    const page = await open(`/?${new URLSearchParams({ group, of: 'ledger' })}`)
    await page.getByRole('button', { name: 'Reset offsets' }).focus()
    await page.keyboard.down('Enter')
    await page.getByText('The group handles 8 records again.').waitFor()
    // A key that is held down repeats, and must not confirm the plan.
    await ready(page, 'Reset offsets').focus()
    await page.keyboard.down('Enter')
    await page.keyboard.up('Enter')
    await page.getByLabel('Continue from').selectOption('An offset')
    await page.getByRole('spinbutton', { name: 'Offset' }).fill('5')
    await page.getByText('The group handles 3 records again.').waitFor()
    await commit(group, 'ledger', 1)
    await ready(page, 'Reset offsets').click()
    await page.getByText('plan is out of date').waitFor()
    await page.getByText('The group skips 4 records.').waitFor()
    expect(await committed(group)).toEqual([1])
    await runCommand(page)
    expect(await committed(group)).toEqual([5])
    await commit(group, 'ledger', 1)
    await ready(page, 'Reset offsets').click()
    await notice(page, 'to offset 5 of ledger-0')
    expect(await committed(group)).toEqual([5])
  })

  it('skips the record at which a group stands, once its consumers have stopped', async () => {
    await filled('orders', 5)
    await admin.alterGroupOffsets('hung', [{ topic: 'orders', partition: 0, offset: 2 }], {
      metadata: ';stopped:2',
    })
    await using consumer = new Consumer({ bootstrap, group: 'hung', clientId: 'worker' })
    await consumer.subscribe('orders', { commit: 'manual' }).messages().next()
    const page = await open('/')
    await page.getByRole('link', { name: /hung 3 behind/ }).waitFor()
    // After each action, the dashboard polls at once.
    const poll = (): Promise<unknown> => post(page, '/dashboard/actions/send-record', { topic: 'orders' })
    moveClock(31_000)
    await poll()
    const problem = page.locator('.problems li').filter({ hasText: 'describe hung' })
    await problem.getByRole('button', { name: 'Skip it' }).click()
    await page.getByText(/Stop the group’s consumers first.*worker/).waitFor()
    await page.getByRole('dialog').getByText('value-2').waitFor()
    expect(await ready(page, 'Skip the record').count()).toBe(0)
    const { topicId } = (await admin.describeTopics(['orders']))[0]!
    const forced = { group: 'hung', topic: 'orders', topicId, changes: [{ partition: 0, from: 2, to: 3 }] }
    expect(await post(page, '/dashboard/actions/alter-offsets', forced)).toBe(409)
    await consumer.close()
    await poll()
    await ready(page, 'Skip the record').click()
    await notice(page, 'to offset 3 of orders-0')
    expect(await committed('hung')).toEqual([3])
    const again = { group: 'hung', topic: 'orders', partition: 0, to: { kind: 'skip', offset: 2 } }
    expect(await post(page, '/dashboard/offset-plan', again)).toBe(409)
  })
})

describe.skipIf(browser === null)('dead letters in the dashboard', () => {
  it('shows their errors, and redrives one, and then all that the plan showed', async () => {
    await filled('charges', 53)
    const handled: string[] = []
    let isMended = false
    const charge = ({ value }: { readonly value: Buffer | null }): void => {
      if (!isMended || `${value}` === 'late') throw new RangeError(`<b>${value}</b> was declined`)
      handled.push(`${value}`)
    }
    await using consumer = new Consumer({ bootstrap, group: 'billing' })
    await using run = consumer.run('charges', charge, {
      from: 'earliest',
      retry: { attempts: 1 },
      onFailure: 'dead-letter',
    })
    await run.ready
    const waiting = async (): Promise<unknown> => (await consumer.deadLetters().count())?.waiting
    await expect.poll(waiting).toBe(53)
    isMended = true
    const page = await open('/')
    await page.getByRole('link', { name: '53 dead letters of billing' }).click()
    expect(await page.locator('.topic h3').allTextContents()).not.toContain('dlq.billing')
    await page.getByRole('button', { name: 'Next page' }).click()
    await page.getByRole('link', { name: 'RangeError: <b>value-51</b> was declined' }).click()
    await page.getByRole('link', { name: 'charges, partition 0, offset 51' }).waitFor()
    await page.getByRole('button', { name: 'Redrive', exact: true }).click()
    await page.getByText('millrace dead-letters redrive billing --at 0:51 --execute').waitFor()
    await ready(page, 'Redrive').click()
    await page.getByText('This dead letter was redriven.').waitFor()
    await hasFocus(page.getByRole('heading', { name: 'Dead letter 0:51' }))
    await expect.poll(() => handled).toEqual(['value-51'])
    await page.getByRole('button', { name: 'Redrive all' }).click()
    await page.getByText('52 dead letters go to retry.billing.0').waitFor()
    await producer.send('charges', { value: 'late' })
    await expect.poll(waiting).toBe(53)
    await ready(page, 'Redrive').click()
    await notice(page, 'Redrove 52 dead letters')
    await page.getByText('1 dead letter waits in dlq.billing').waitFor()
    await page.getByRole('link', { name: '<b>late</b> was declined' }).waitFor()
    await expect.poll(() => handled.length).toBe(53)
    expect(new Set(handled).size).toBe(53)
    await page.getByRole('button', { name: 'Redrive all' }).click()
    await page.getByLabel('Send to').selectOption('source')
    await page.getByText('1 dead letter goes to charges').waitFor()
    await runCommand(page)
    expect(await stored('charges')).toHaveLength(55)
  })

  it('counts messages that are not due yet as waiting for a retry, and not as lag', async () => {
    await filled('mails', 2)
    await using consumer = new Consumer({ bootstrap, group: 'mailer' })
    const options = { from: 'earliest', retry: { attempts: 1, delaysMs: [3_600_000] } } as const
    await using run = consumer.run('mails', () => Promise.reject(new Error('later')), options)
    await run.ready
    await expect.poll(() => stored('retry.mailer.3600000')).toHaveLength(2)
    const page = await open('/?group=mailer&of=mails')
    await page.getByText('delays retries by 1 h: 2 not due yet').waitFor()
    await page.getByText('2 messages wait for a retry').waitFor()
  })
})

describe.skipIf(browser === null)('queues in the dashboard', () => {
  it('lists jobs as text, pauses their queue, and cancels a scheduled job or sends it now', async () => {
    const markup = '<img src=x onerror=alert(1)>'
    await filled('chores', 2)
    await admin.createTopics([{ name: 'retry.cleaner.control', partitions: 1 }])
    await admin.alterGroupOffsets('cleaner', [{ topic: 'chores', partition: 0, offset: 1 }], {
      type: 'share',
    })
    await producer.schedule('chores', { value: markup }, { delayMs: 3_600_000, id: markup })
    await producer.schedule('chores', { value: 'sweep' }, { delayMs: 7_200_000, id: 'early' })
    await using consumer = new Consumer({ bootstrap, group: 'cleaner' })
    const jobs = consumer.jobs('chores')
    const page = await open('/')
    await page.getByRole('link', { name: '1: waiting jobs of cleaner in chores' }).click()
    await page.getByRole('row', { name: /chores\/0\/1.*value-1/ }).waitFor()
    await page.getByRole('button', { name: 'Pause queue' }).click()
    await ready(page, 'Pause').click()
    await page.getByText('This queue is paused').waitFor()
    expect(await jobs.isPaused()).toBe(true)
    await page.getByRole('link', { name: 'delayed', exact: true }).click()
    await page.getByRole('row', { name: markup }).getByRole('button', { name: 'Cancel' }).click()
    expect(await page.locator('img').count()).toBe(0)
    await ready(page, 'Remove it').click()
    await page.getByRole('row', { name: markup }).waitFor({ state: 'detached' })
    await page.getByRole('button', { name: 'Send now' }).click()
    await ready(page, 'Send it now').click()
    await page.getByRole('button', { name: 'Resume queue' }).click()
    await runCommand(page)
    expect(await jobs.isPaused()).toBe(false)
    const [early, ...others] = await jobs.list({ state: 'delayed' })
    expect([early!.id, early!.dueAt! <= Date.now(), others]).toEqual(['early', true, []])
  })
})

describe.skipIf(browser === null)("the dashboard's guards", () => {
  it('refuses malformed requests, unknown names, and changes to internal topics', async () => {
    const page = await open('/')
    const { requests, state } = await everyAction(server, 'checked')
    const before = await state()
    for (const path of Object.keys(requests))
      for (const body of [null, [], {}, { topic: 7 }]) expect(await post(page, path, body)).toBe(400)
    const { name: topic, topicId } = (await admin.listTopics()).find(({ isInternal }) => isInternal)!
    const changed = (name: string, change: object): Promise<unknown> =>
      post(page, `/dashboard/actions/${name}`, { ...requests[`/dashboard/actions/${name}`], ...change })
    for (const name of ['delete-topic', 'alter-topic', 'send-record'])
      expect(await changed(name, { topic, topicId })).toBe(403)
    expect(await changed('copy-record', { to: 'misspelt' })).toBe(404)
    expect(await changed('alter-offsets', { group: 'misspelt' })).toBe(404)
    expect(await changed('alter-offsets', { changes: [{ partition: 0, from: 1, to: 99 }] })).toBe(409)
    expect(await changed('pause-queue', { group: 'misspelt' })).toBe(404)
    expect(await changed('pause-queue', { group: 'checked' })).toBe(409)
    for (const change of [{ id: 'gone' }, { dueAt: 1 }])
      expect(await changed('cancel-scheduled', change)).toBe(409)
    expect(await state()).toEqual(before)
  })

  it('offers no action and runs none if dashboard.read.only is set', async () => {
    await using node = await startEmbeddedServer({ settings: { ...HTTP, 'dashboard.read.only': 'true' } })
    const { requests, state } = await everyAction(node, 'kept')
    const before = await state()
    const { page } = await openPage(
      browser as Browser,
      `http://${node.httpListener}/?topic=kept&record=0-0&group=kept&of=kept`,
    )
    await page.getByRole('columnheader', { name: 'Next offset' }).waitFor()
    await page.getByRole('button', { name: 'Configs' }).click()
    expect(await page.getByLabel('retention.ms', { exact: true }).isEditable()).toBe(false)
    const labels = await page.locator('button').allTextContents()
    await page.goto(`http://${node.httpListener}/?letters=kept&record=0-0`)
    await page.getByText('Given up after').waitFor()
    await page.getByRole('list', { name: 'Dead letters' }).waitFor()
    labels.push(...(await page.locator('button').allTextContents()))
    await page.goto(`http://${node.httpListener}/?jobs=kept&for=kept-workers&state=delayed`)
    await page.getByRole('group', { name: 'Earliest first' }).waitFor()
    labels.push(...(await page.locator('button').allTextContents()))
    expect(labels.filter((label) => !/^(Copy|Configs|Close|Stop|Show|Refresh)/.test(label))).toEqual([])
    for (const [path, body] of Object.entries(requests)) expect(await post(page, path, body)).toBe(403)
    await page.close()
    expect(await state()).toEqual(before)
  })

  it("lets another site's page do nothing: by fetch, by form, in a frame, or under its own host name", async () => {
    const { requests, state } = await everyAction(server, 'guarded')
    const before = await state()
    const own = `http://${server.httpListener}`
    const port = await otherSite()
    // Chromium resolves all names that end in .localhost to this machine.
    for (const site of [`http://127.0.0.1:${port}`, `http://other.localhost:${port}`]) {
      await using page = (await openPage(browser as Browser, site)).page
      for (const [path, body] of Object.entries(requests)) {
        expect(await post(page, own + path, body)).toBe('blocked')
        expect(await post(page, own + path, body, 'no-cors')).toBeOneOf(['blocked', 0])
        if (site.includes('other')) expect(await post(page, path, body)).toBe(403)
      }
      expect(await submitForms(page, own, requests)).toEqual(Object.keys(requests).map(() => 403))
      const refusal = page.waitForEvent('console', (line) =>
        /X-Frame-Options|frame-ancestors/.test(line.text()),
      )
      await page.setContent(`<iframe src="${own}/"></iframe>`)
      await refusal
    }
    expect(await state()).toEqual(before)
    // The same requests work from the dashboard's own page, and each changes the state.
    const page = await open('/')
    for (const [path, body] of Object.entries(requests)) {
      const last = await state()
      expect([path, await post(page, path, body)]).toEqual([path, 200])
      expect(await state()).not.toEqual(last)
    }
  })
})

/** A page that must end without exceptions and policy violations. The browser also logs each refusal. */
async function open(path: string): Promise<Page> {
  const { page, failures } = (tab ??= await openPage(browser as Browser, 'about:blank'))
  await page.goto(`http://${server.httpListener}${path}`)
  // Buttons appear when the next poll finds a new topic, and would move others away during a click.
  if (path.includes('topic=')) await page.getByRole('button', { name: 'Delete topic' }).waitFor()
  onTestFinished(() => {
    expect(failures.splice(0).filter((text) => !text.includes('the server responded with a status'))).toEqual(
      [],
    )
  })
  return page
}

/** Types each text, with Tab between them. */
async function typeFields(page: Page, ...texts: readonly string[]): Promise<void> {
  for (const [index, text] of texts.entries()) {
    if (index > 0) await page.keyboard.press('Tab')
    await page.keyboard.type(text)
  }
}

function hasFocus(element: Locator): Promise<void> {
  return element.and(element.page().locator(':focus')).waitFor()
}

/** The node runs in this process, so its dashboard sees this time pass at once. */
function moveClock(aheadMs: number): void {
  const now = Date.now.bind(Date)
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + aheadMs)
  onTestFinished(() => clock.mockRestore())
}

async function filled(topic: string, records: number): Promise<void> {
  await admin.createTopics([{ name: topic, partitions: 1 }])
  await using writer = new Producer({ bootstrap })
  await writer.sendMany(
    topic,
    Array.from({ length: records }, (_, id) => ({ value: `value-${id}` })),
  )
}

async function stored(topic: string): Promise<object[]> {
  await using consumer = new Consumer({ bootstrap })
  const [described] = await admin.describeTopics([topic])
  const places = described!.partitions.map(
    ({ partition }) => ({ topic, partition, from: 'earliest', until: 'end' }) as const,
  )
  const messages = await Array.fromAsync(consumer.assign(places))
  return messages.map(({ key, value, headers }) => ({ key, value, headers: [...headers] }))
}

function commit(group: string, topic: string, offset: number): Promise<void> {
  return admin.alterGroupOffsets(group, [{ topic, partition: 0, offset }])
}

async function committed(group: string): Promise<number[]> {
  return (await admin.listGroupOffsets(group)).map(({ offset }) => offset)
}

async function ownConfigs(client: Admin, name: string): Promise<string[]> {
  const [described] = await client.describeConfigs([{ type: 'topic', name }])
  const own = described!.configs.filter(({ source }) => source === 'dynamic-topic')
  return own.map((config) => `${config.name}=${config.value}`)
}

/** A valid request for each action by its path, and a function that reads everything that they would change. */
async function everyAction(node: RunningServer, topic: string) {
  const options = { bootstrap: node.bootstrap }
  await using client = new Admin(options)
  await using writer = new Producer(options)
  const configs = { 'retention.ms': '-1' }
  const [kept, spare] = await client.createTopics([
    { name: topic, partitions: 1, configs },
    { name: `${topic}-spare` },
    { name: `dlq.${topic}`, partitions: 1 },
    { name: `retry.${topic}-workers.control`, partitions: 1 },
  ])
  await writer.send(topic, { value: 'a' })
  const origin = Object.entries({ group: topic, topic, partition: '0', offset: '0' })
  const headers = origin.map(([key, value]) => ({ key: `__dlq.errors.${key}`, value }))
  const timestamp = Date.now()
  const letters = ['a', 'b', 'c'].map((value) => ({ value, headers, timestamp }))
  await writer.sendMany(`dlq.${topic}`, letters)
  await client.alterGroupOffsets(topic, [{ topic, partition: 0, offset: 1 }])
  const queue = { group: `${topic}-workers`, topic }
  await client.alterGroupOffsets(queue.group, [{ topic, partition: 0, offset: 0 }], { type: 'share' })
  const dueAt = timestamp + 3_600_000
  for (const id of ['a', 'b']) await writer.schedule(topic, { value: id }, { at: dueAt, id })
  const { topicId } = kept!
  const bodies = {
    'send-record': { topic, partition: 0, key: null, value: 'b', headers: [] },
    'copy-record': { topic, partition: 0, offset: 0, to: topic },
    'create-topic': { topic: `${topic}-new`, partitions: 1, replicationFactor: null },
    'delete-topic': { topic: spare!.name, topicId: spare!.topicId },
    'alter-topic': { topic, topicId, changes: [{ name: 'retention.ms', from: '-1', to: '86400000' }] },
    'alter-offsets': { group: topic, topic, topicId, changes: [{ partition: 0, from: 1, to: 0 }] },
    redrive: { group: topic, at: null, to: 'source', until: [{ partition: 0, offset: 1 }] },
    'edit-letter': {
      group: topic,
      at: { partition: 0, offset: 1 },
      timestamp,
      changes: { value: 'b' },
    },
    discard: { group: topic, at: null, until: [{ partition: 0, offset: 3 }] },
    'pause-queue': queue,
    'resume-queue': queue,
    'cancel-scheduled': { topic, id: 'a', dueAt },
    'send-scheduled': { topic, id: 'b', dueAt },
  }
  expect(Object.keys(bodies)).toEqual(Object.keys(ACTIONS))
  const state = async (): Promise<unknown> => {
    await using reader = new Admin(options)
    await using consumer = new Consumer({ ...options, group: topic })
    return await Promise.all([
      reader.listTopics(),
      reader.listOffsets([{ topic, partition: 0, at: 'latest' }]),
      reader.listGroupOffsets(topic),
      ownConfigs(reader, topic),
      consumer.deadLetters().count(),
      consumer.jobs(topic, { group: queue.group }).isPaused(),
      consumer.scheduled(topic).list(),
    ])
  }
  const entries = Object.entries(bodies).map(([name, body]) => [`/dashboard/actions/${name}`, body])
  return { requests: Object.fromEntries(entries) as Record<string, object>, state }
}

/** @returns the status, or `blocked` if the browser shows the page no answer */
function post(page: Page, url: string, body: unknown, mode: 'cors' | 'no-cors' = 'cors'): Promise<unknown> {
  const init = { method: 'POST', mode, headers: { 'x-millrace-dashboard': '1' }, body: JSON.stringify(body) }
  return page.evaluate(
    (asked) =>
      fetch(asked.url, asked.init).then(
        ({ status }) => status,
        () => 'blocked',
      ),
    { url, init },
  )
}

/** A plain-text form sends `NAME=VALUE`, which is valid JSON if the equals sign falls inside a string. */
async function submitForms(page: Page, origin: string, requests: Record<string, object>): Promise<number[]> {
  const forms = Object.entries(requests).map(
    ([path, body]) => `<iframe name="${path}"></iframe>
      <form method="post" enctype="text/plain" target="${path}" action="${origin}${path}">
      <input name='${JSON.stringify(body).slice(0, -1)},"rest":"' value='"}'></form>`,
  )
  await page.setContent(forms.join(''))
  const answers = Object.keys(requests).map((path) => page.waitForResponse(origin + path))
  await page.evaluate('for (const form of document.forms) form.submit()')
  return (await Promise.all(answers)).map((answer) => answer.status())
}

/**
 * Serves an empty page, and passes `/dashboard/` on to the node with the browser's own `Host` header. That is what
 * the node sees after a site has pointed its name at the node's address.
 * @returns the port
 */
async function otherSite(): Promise<number> {
  const site: Server = createServer((request, response) => {
    const { url = '', method, headers } = request
    if (!url.startsWith('/dashboard/'))
      return void response.setHeader('Content-Type', 'text/html').end('<p>another site')
    const passed = httpRequest(
      `http://${server.httpListener}${url}`,
      { method, headers, agent: false },
      (answer) => answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
    )
    request.pipe(passed)
  })
  await once(site.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => site.close().closeAllConnections())
  return (site.address() as AddressInfo).port
}
