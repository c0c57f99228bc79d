/** Discards and edits of dead letters, and a run's brake and state, in a real browser. dashboard-actions.test.ts has the guards. */
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { Page } from 'playwright-core'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { startEmbeddedServer } from '../../packages/server/src/index.ts'
import { watermarkMetadata } from '../rig/committed-watermark.ts'
import { notice, ready, runCommand } from '../rig/dashboard-dialog.ts'
import { openBrowser, openPage } from '../rig/dashboard-page.ts'

const BYTES = Buffer.from([0, 0xff, 0xfe, 0x41])
const KEPT_ID = { key: 'millrace.id', value: expect.any(Buffer) }
const browser = await openBrowser()
const server = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
const { bootstrap } = server
const admin = new Admin({ bootstrap })
const producer = new Producer({ bootstrap, lingerMs: 0 })
/** All tests use one tab, because a new one loads every script again. */
let tab: Awaited<ReturnType<typeof openPage>> | undefined

afterAll(async () => {
  await Promise.all([producer.close(), admin.close(), browser?.close()])
  await server.close()
})

class BadRequestException extends Error {}

describe.skipIf(browser === null)('closing dead letters in the dashboard', () => {
  it('shows the error’s details, and discards one letter, and then all that the plan showed', async () => {
    const group = await failing('billing', [{ value: 'a' }, { value: 'b' }, { value: 'c' }, { value: 'd' }])
    const page = await open('/?letters=billing&record=0-1')
    await page.getByRole('article').getByText('BadRequestException: Bad Request').waitFor()
    await page.locator('.cause').getByText('<b>amount</b> must be a number').waitFor()
    await page.getByText('4 dead letters wait').waitFor()
    await page.getByRole('button', { name: 'Discard', exact: true }).click()
    await page.getByText('millrace dead-letters discard billing --at 0:1 --execute').waitFor()
    await ready(page, 'Discard').click()
    await page.getByText('This dead letter was discarded.').waitFor()
    await page.getByText('3 dead letters wait').waitFor()
    await expect.poll(() => page.locator('.rows li').count()).toBe(3)
    await page.getByRole('button', { name: 'Discard all' }).click()
    await page.getByText('3 dead letters will no longer wait').waitFor()
    await producer.send('billing', { value: 'late' })
    await expect.poll(group.waiting).toBe(4)
    await ready(page, 'Discard').click()
    await notice(page, 'Discarded 3 dead letters')
    await page.getByText('1 dead letter waits').waitFor()
    await page.getByRole('button', { name: 'Discard all' }).click()
    await ready(page, 'Discard').waitFor()
    await runCommand(page)
    await ready(page, 'Discard').click()
    await page.getByText('nothing was discarded').waitFor()
    await page.getByText('No dead letter waits.').waitFor()
  })

  it("shows a broker's dead letters from the topic that their group names, and redrives them to their source", async () => {
    await admin.createTopics([{ name: 'faxes', partitions: 1 }])
    await producer.sendMany('faxes', [{ value: 'deleted' }, { key: 'k', value: 'kept' }])
    await using consumer = new Consumer({ bootstrap, group: 'faxer' })
    const letters = consumer.deadLetters({ topic: 'dlq.office' })
    await letters.enable({ copyRecords: false })
    const worker = consumer.work('faxes', () => Promise.reject(new Error('busy')), {
      onFailure: 'skip',
      retry: { attempts: 1 },
    })
    await expect.poll(async () => (await letters.count())?.waiting).toBe(2)
    await worker.close()
    await admin.deleteRecords([{ topic: 'faxes', partition: 0, before: 1 }])
    const page = await open('/?letters=faxer&record=0-0')
    await page.getByText('has no copy of its record').waitFor()
    await open('/?letters=faxer&record=0-1')
    await page.getByRole('article').getByText('Offset rejected by client.').waitFor()
    await page.getByRole('article').getByText('kept').waitFor()
    await page.getByText('2 dead letters wait').waitFor()
    await page.getByRole('button', { name: 'Redrive', exact: true }).click()
    await page.getByRole('dialog').getByText('Redrive to the original topic instead').waitFor()
    await page.getByLabel('Send to').selectOption('source')
    await ready(page, 'Redrive').click()
    await notice(page, 'Redrove 1 dead letter')
  })

  it('switches between the two dead-letter topics of a group', async () => {
    const fields = { topic: 'blends', partition: '0', offset: '7', group: 'mixer', exception: 'Error' }
    const headers = Object.fromEntries(
      Object.entries(fields).map(([name, text]) => [`__dlq.errors.${name}`, text]),
    )
    await producer.send('dlq.mixer', { key: 'by-worker', value: 'a', headers })
    await admin.createTopics([{ name: 'blends', partitions: 1 }])
    await producer.send('blends', { key: 'by-broker', value: 'b' })
    await using consumer = new Consumer({ bootstrap, group: 'mixer' })
    const letters = consumer.deadLetters({ topic: 'dlq.kitchen' })
    await letters.enable()
    const options = { onFailure: 'skip', retry: { attempts: 1 } } as const
    await using worker = consumer.work('blends', () => Promise.reject(new Error('busy')), options)
    await worker.ready
    await expect.poll(async () => (await letters.count())?.waiting).toBe(1)
    const page = await open('/?letters=mixer')
    await page.getByText('by-worker').waitFor()
    await page.getByRole('button', { name: 'Show dlq.kitchen' }).click()
    await page.getByText('by-broker').waitFor()
    await page.getByRole('button', { name: 'Discard all' }).click()
    await page.getByRole('dialog').getByText('--topic dlq.kitchen').waitFor()
    await ready(page, 'Discard').click()
    await notice(page, 'Discarded 1 dead letter')
    expect(await letters.count()).toMatchObject({ waiting: 0 })
    expect(await consumer.deadLetters().count()).toMatchObject({ waiting: 1 })
  })

  it('shows the state of a group, sends its letters to their source, and warns of a rewind', async () => {
    await failing('sums', [{ value: 'a' }])
    await admin.createTopics(['sums', 'totals'].map((group) => ({ name: `store.${group}._checkpoint` })))
    await admin.createTopics([{ name: 'store.totals._late' }])
    const watermark = watermarkMetadata({ reason: 'writer', writers: ['<b>enrich</b>'] })
    const metadata = `${watermark};state:1;figures:${Date.now() - 3.5 * 3_600_000},2,40,cents=1500/2500`
    await admin.alterGroupOffsets('totals', [{ topic: 'sums', partition: 0, offset: 1 }], { metadata })
    const page = await open('/')
    await page
      .getByText(/2.5 kB of state in 1,500 keys · event time .*, 3 h behind the clock · 2 late records/)
      .waitFor()
    expect(await page.getByText('Restoring').count()).toBe(0)
    await page.getByRole('link', { name: 'store.totals._late' }).waitFor()
    await page.getByRole('link', { name: /^totals/ }).click()
    await page.getByRole('table', { name: 'Stores' }).getByText('cents').waitFor()
    await page.getByRole('button', { name: 'Reset offsets' }).click()
    await page.getByRole('dialog').getByText('millrace group reset totals').waitFor()
    await using member = new Consumer({ bootstrap, group: 'totals' })
    await member.subscribe('sums').connect()
    await page.getByText('Restoring the state of 1 partition: 40 %').waitFor()
    await page.getByText(/The watermark waits for group .<b>enrich<\/b>., which writes sums/).waitFor()

    await open('/?letters=sums&record=0-0')
    await page.getByRole('button', { name: 'Redrive', exact: true }).click()
    await page.getByText('1 dead letter goes to sums.').waitFor()
    expect(await page.getByText('Edit and redrive').count()).toBe(0)
    await page.getByLabel('Send to').selectOption('group')
    await page.getByText('Redrive to the original topic instead').waitFor()
  })

  it('edits a value with CRLF and a header, keeps all other bytes, and shows a command that does the same', async () => {
    const kept = [
      { key: 'raw', value: BYTES },
      { key: 'raw', value: null },
    ]
    const record = {
      key: BYTES,
      value: '{\r\n"amount": "12"\r\n}',
      headers: [...kept, { key: 'v', value: '1' }],
    }
    const group = await failing('shipping', [record, record])
    group.mend()
    for (const offset of [0, 1]) {
      const page = await open(`/?letters=shipping&record=0-${offset}`)
      await page.getByRole('button', { name: 'Edit and redrive' }).click()
      await page.getByText('Line breaks are sent as CRLF').waitFor()
      expect(await ready(page, 'Review changes').count()).toBe(0)
      await page.getByLabel('Value', { exact: true }).fill('{\n"<b>it\'s</b> $(é)": 12\n}\n')
      await page.getByLabel('Header v', { exact: true }).fill('2')
      await ready(page, 'Review changes').click()
      await page.getByText('1 dead letter goes to retry.shipping.0').waitFor()
      await page.getByRole('dialog').locator('pre').getByText("<b>it's</b>").waitFor()
      if (offset === 0) await ready(page, 'Redrive').click()
      else await runCommand(page)
      await expect.poll(() => group.handled.length).toBe(offset + 1)
    }
    const value = Buffer.from('{\r\n"<b>it\'s</b> $(é)": 12\r\n}\r\n')
    const edited = { key: BYTES, value, headers: [...kept, { key: 'v', value: Buffer.from('2') }, KEPT_ID] }
    expect(group.handled).toEqual([edited, edited])
  })

  it('edits bytes only as hex, and leaves a value alone that is too long to show', async () => {
    const value = Buffer.alloc(20_000, 0xff)
    const group = await failing('images', [{ key: BYTES, value, headers: [{ key: 'old', value: 'x' }] }])
    group.mend()
    const page = await open('/?letters=images&record=0-0')
    await page.getByRole('button', { name: 'Edit and redrive' }).click()
    await page.getByText('Too long to edit here').waitFor()
    await page.getByLabel('Format of Key').selectOption('text')
    await page.getByText('can’t be edited as text').waitFor()
    expect(await page.getByLabel('Format of Key').inputValue()).toBe('hex')
    await page.getByLabel('Key', { exact: true }).fill('00 f')
    await page.getByText('Hex needs two digits').waitFor()
    expect(await ready(page, 'Review changes').count()).toBe(0)
    await page.getByLabel('Key', { exact: true }).fill('00 fd')
    await ready(page, 'Review changes').click()
    await page.getByText('The command line has no options for this edit.').waitFor()
    await page.getByRole('button', { name: 'Back' }).click()
    await page.getByRole('button', { name: 'Remove Header old' }).click()
    await page.getByRole('button', { name: 'Add a header' }).click()
    await page.getByLabel('Name of the new header').fill('fixed')
    await page.getByLabel('Format of Header fixed').selectOption('null')
    await ready(page, 'Review changes').click()
    await page.getByText('Removed.').waitFor()
    await ready(page, 'Redrive').click()
    await page.getByText('This dead letter was redriven.').waitFor()
    const edited = { key: Buffer.from([0, 0xfd]), value, headers: [{ key: 'fixed', value: null }, KEPT_ID] }
    await expect.poll(() => group.handled).toEqual([edited])
  })
})

it.skipIf(browser === null)('a group’s row shows that its run is at its rate limit', async () => {
  await admin.createTopics([{ name: 'mails', partitions: 1 }])
  await producer.sendMany('mails', [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  await using consumer = new Consumer({ bootstrap, group: 'mailer' })
  const rateLimit = { max: 1, perMs: 3_600_000 }
  await using run = consumer.run('mails', () => undefined, { from: 'earliest', rateLimit })
  await run.ready
  const page = await open('/')
  await page.locator('.group').filter({ hasText: 'mailer' }).getByText('At its rate limit').waitFor()
})

/** A page that must end without exceptions and policy violations. The browser also logs each refusal. */
async function open(path: string): Promise<Page> {
  const { page, failures } = (tab ??= await openPage(browser!, 'about:blank'))
  await page.goto(`${server.httpUrl}${path}`)
  onTestFinished(() => {
    expect(failures.splice(0).filter((text) => !text.includes('responded with a status'))).toEqual([])
  })
  return page
}

/** Runs a group on a topic of the same name, until the test ends. Every message becomes a dead letter, until `mend`. */
async function failing(name: string, records: readonly object[]) {
  await admin.createTopics([{ name, partitions: 1 }])
  await producer.sendMany(name, records)
  const consumer = new Consumer({ bootstrap, group: name })
  onTestFinished(() => consumer.close())
  const handled: object[] = []
  let isMended = false
  const run = consumer.run(
    name,
    ({ key, value, headers }) => {
      // @millrace/nestjs passes an exception's details in this way.
      if (!isMended) throw new BadRequestException('Bad Request', { cause: '<b>amount</b> must be a number' })
      handled.push({ key, value, headers: headers.filter((header) => !header.key.startsWith('__dlq.')) })
    },
    { from: 'earliest', retry: { attempts: 1 }, onFailure: 'dead-letter' },
  )
  await run.ready
  const waiting = async (): Promise<unknown> => (await consumer.deadLetters().count())?.waiting
  await expect.poll(waiting).toBe(records.length)
  return { handled, waiting, mend: () => void (isMended = true) }
}
