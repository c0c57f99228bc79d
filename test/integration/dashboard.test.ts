/**
 * The dashboard in a real browser, over a cluster of processes: what it shows when things go wrong, and its record
 * search.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { RequestOf } from '@millrace/protocol'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { tapRequests } from '../../packages/producer-client/test/transaction/request-tap.ts'
import { Cluster } from '../rig/cluster.ts'
import {
  noticesShown,
  openBrowser,
  openPage,
  serveDashboard,
  type ServedDashboard,
} from '../rig/dashboard-page.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { stallGroup } from '../rig/stalled-group.ts'

const browser = await openBrowser()
/** What is searched. */
const RECORDS = Number(process.env['DASHBOARD_RECORDS'] ?? 1_000_000)
const SEARCH_MEMORY_MAX = 64 * 1024 * 1024

describe.skipIf(browser === null)('the dashboard', () => {
  let cluster: Cluster
  let served: ServedDashboard
  let bootstrap: string
  let producer: Producer
  const open = (path = '/') => openPage(browser as Browser, served.url + path)

  beforeAll(async () => {
    cluster = await Cluster.start({
      controllers: 1,
      settings: {
        ...QUICK_COORDINATORS,
        ...PATIENT,
      },
    })
    bootstrap = cluster.brokers.map(({ publicPort }) => `127.0.0.1:${publicPort}`).join(',')
    served = await serveDashboard({ bootstrap })
    producer = new Producer({ bootstrap })
  })

  afterAll(async () => {
    await producer?.close()
    await served?.[Symbol.asyncDispose]()
    await cluster?.[Symbol.asyncDispose]()
    await browser?.close()
  })

  it('shows the lines to paste while the cluster is empty, and a topic as soon as there is one', async () => {
    const { page, failures } = await open()
    await page.getByRole('status').getByText('and no topic yet').waitFor()
    await page.getByText(`kcat -b ${bootstrap} -C`).waitFor()
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([{ name: 'flights', partitions: 3 }])
    await page.getByRole('link', { name: 'flights' }).waitFor()
    expect(failures).toEqual([])
    await page.close()
  })

  it("has room for all of a topic's long name", async () => {
    const { page } = await open()
    await page.getByRole('link', { name: 'flights' }).waitFor()
    const hiddenPixels = await page.evaluate(`{
      const heading = document.querySelector('.topic h3')
      heading.firstChild.textContent = 'com.example.'.repeat(20)
      heading.scrollWidth - heading.clientWidth
    }`)
    expect(hiddenPixels).toBe(0)
    await page.close()
  })

  it('keeps keys, values, headers and names of groups what they are: text', async () => {
    const markup = `<img src=x onerror="document.title='run'">'"&amp;\u202e\u0007`
    const header = { '</span><script>document.title="run"</script>': markup }
    await producer.send('flights', {
      partition: 0,
      key: markup,
      value: `{"html":${JSON.stringify(markup)}}`,
      headers: header,
    })
    await using consumer = new Consumer({ bootstrap, group: markup })
    await consumer.subscribe('flights', { from: 'earliest' }).messages().next()
    const { page, failures } = await open('/?topic=flights&record=0-0')
    const shown = `<img src=x onerror="document.title='run'">'"&amp;\\u202e\\u0007`
    await page.getByRole('article').getByText(shown, { exact: true }).first().waitFor()
    await page
      .getByRole('list', { name: 'Records, newest first' })
      .getByText(shown, { exact: true })
      .waitFor()
    await page
      .getByRole('list', { name: 'Groups that read flights' })
      .getByText(shown, { exact: true })
      .waitFor()
    expect(await page.title()).toBe('flights · Millrace')
    expect(await page.locator('img, #page script').count()).toBe(0)
    expect(failures).toEqual([])
    await page.close()
  })

  it('sends a record again as it is, and edited', async () => {
    const { page, failures } = await open('/?topic=flights&record=0-0')
    await page.getByRole('button', { name: 'Send again' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Send' }).click()
    await expect.poll(() => noticesShown(page)).toContain('Sent to flights: partition 0, offset 1')
    await page.getByRole('button', { name: 'Edit and send' }).click()
    await page.getByLabel('Value', { exact: true }).fill('edited')
    await page.getByRole('button', { name: 'Send', exact: true }).click()
    await page.getByText('edited').waitFor()
    expect(failures).toEqual([])
    await page.close()
  })

  it('takes the keyboard to a topic, a record and its form, and back', async () => {
    const { page, failures } = await open()
    const topic = page.getByRole('link', { name: 'flights', exact: true })
    const row = page.getByRole('link', { name: /edited/ })
    const focused = page.locator(':focus')
    await topic.press('Enter')
    await focused.and(page.locator('#records')).waitFor()
    await page.keyboard.press('/')
    await focused.and(page.getByRole('searchbox', { name: /Filter/ })).waitFor()
    await row.press('Enter')
    await focused.and(page.locator('#record')).waitFor()
    await page.getByRole('button', { name: 'Edit and send' }).press('Enter')
    await focused.and(page.getByLabel('Key', { exact: true })).waitFor()
    for (const back of [page.locator('#record'), row, topic]) {
      await page.keyboard.press('Escape')
      await focused.and(back).waitFor()
    }
    expect(failures).toEqual([])
    await page.close()
  })

  it("lets another site's page neither read nor write", async () => {
    await using site = createServer((_, response) => response.end('another site')).listen(0, '127.0.0.1')
    await once(site, 'listening')
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([{ name: 'guarded', partitions: 1 }])
    const headers = { 'x-millrace-dashboard': '1' }
    const body = JSON.stringify({ topic: 'guarded', partition: 0, offset: 0, value: 'a' })
    const post = { method: 'POST', headers, body }
    const statusesFrom = async (address: string): Promise<unknown[]> => {
      await using page = (await openPage(browser as Browser, address)).page
      const statuses: unknown[] = []
      for (const [path, init] of [
        ['actions/send-record', post],
        ['read-record', post],
        ['actions/send-record', { ...post, mode: 'no-cors' }],
      ] as const)
        statuses.push(
          await page.evaluate(
            (asked) =>
              fetch(asked.url, asked.init).then(
                ({ status }) => status,
                () => 'blocked',
              ),
            { url: `${served.url}/dashboard/${path}`, init },
          ),
        )
      return statuses
    }
    expect(await statusesFrom(served.url)).toEqual([200, 200, 403])
    expect(await statusesFrom(`http://127.0.0.1:${(site.address() as AddressInfo).port}`)).toEqual([
      'blocked',
      'blocked',
      'blocked',
    ])
    site.closeAllConnections()
    expect(await admin.listOffsets([{ topic: 'guarded', partition: 0, at: 'latest' }])).toMatchObject([
      { offset: 1 },
    ])
  })

  it(`finds one record in ${RECORDS}, says how far it is, stops when told to, and keeps little in memory`, async () => {
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([{ name: 'many', partitions: 3 }])
    await producer.send('many', { key: 'needle', value: '{"id":-1}' })
    await producer.sendMany(
      'many',
      (function* () {
        for (let id = 0; id < RECORDS; id++) yield { key: `key-${id}`, value: `{"id":${id},"city":"Boston"}` }
      })(),
    )
    const { page, failures } = await open('/?topic=many')
    await page.getByText('New ones appear as they come').waitFor()
    const before = liveMemory()
    let most = 0
    const sampling = setInterval(() => {
      // How much garbage there is depends on when the collector last ran, so garbage must not break the limit.
      const used = memory() - before
      most = Math.max(most, used < SEARCH_MEMORY_MAX ? used : liveMemory() - before)
    }, 20)
    const finishSearches = holdLastStep()
    await page.getByRole('searchbox', { name: /Filter/ }).fill('$.id = -1')
    await page.getByText(/Searching… [\d,]+ of 1,000,001 records, back to/).waitFor()
    await page.getByRole('button', { name: 'Stop' }).click()
    await page.getByText(/Stopped after [\d,]+ of/).waitFor()
    finishSearches()
    await page.getByRole('searchbox', { name: /Filter/ }).fill('key:needle')
    await page.getByText('needle', { exact: true }).waitFor()
    await page.getByText(/Searched all [\d,]+ records: 1 match/).waitFor()
    clearInterval(sampling)
    console.log(`searching ${RECORDS} records took ${(most / 1024 / 1024).toFixed(0)} MB at most`)
    expect(most).toBeLessThan(SEARCH_MEMORY_MAX)
    expect(failures).toEqual([])
    await page.close()
  })

  it('says that a group falls behind, and what helps', async () => {
    const { page, failures } = await open()
    const ending = new AbortController()
    const writing = write(producer, ending.signal)
    await using consumer = new Consumer({ bootstrap, group: 'slow' })
    const reader = consumer.subscribe('flights')
    await reader[Symbol.asyncIterator]().next()
    await page
      .getByRole('status')
      .getByText(/Group .*slow.* falls behind on .*flights/)
      .waitFor()
    await page
      .getByText('2 more can share the work')
      .or(page.getByText('more consumers would be idle'))
      .waitFor()
    ending.abort()
    await writing
    expect(failures).toEqual([])
    await page.close()
  })

  it('leads from a group that stands still to its record, on a phone as well', async () => {
    const group = `billing.${'eu_west'.repeat(12)}`
    await using admin = new Admin({ bootstrap })
    await admin.alterGroupOffsets(group, [{ topic: 'guarded', partition: 0, offset: 0 }])
    const { page, failures } = await open()
    await page.setViewportSize({ width: 375, height: 800 })
    const problem = page.locator('.problems li').filter({ hasText: group })
    await problem.getByRole('link', { name: /first record that waits/ }).waitFor()
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(375)
    await problem.getByRole('link', { name: /first record that waits/ }).click()
    await page.getByRole('article').getByText('a', { exact: true }).waitFor()
    await admin.deleteGroups([group])
    expect(failures).toEqual([])
    await page.close()
  })

  it('shows which member a rebalance waits for, and where partitions move', async () => {
    const { page, failures } = await open()
    await using stack = new AsyncDisposableStack()
    stack.use(await stallGroup(bootstrap, 'stalled'))
    const group = page.locator('.group').filter({ hasText: /waiting for slow at \S+ to give up stalled-1/ })
    await group.getByRole('link').click()
    await group.getByText(/^Consumer protocol · reconciling .* pattern <b>/).waitFor()
    await group.getByRole('cell', { name: /^slow .*moves to young/ }).waitFor()
    await using admin = new Admin({ bootstrap })
    await admin.removeGroupMembers('stalled', ['slow', 'young'])
    await admin.deleteTopics(['stalled'])
    expect(failures).toEqual([])
    await page.close()
  })

  it('says that a broker was killed, since when, and when it is back', async () => {
    const { page, failures } = await open()
    await page.getByRole('columnheader', { name: 'Broker 3' }).waitFor()
    const victim = cluster.node(3)
    await victim.kill()
    await page
      .getByRole('status')
      .getByText(/^Broker 3 is gone; \d+ partitions have fewer in-sync replicas/)
      .waitFor()
    await page
      .getByText(/^Since \d\d:\d\d:\d\d, for \d+ s\./)
      .first()
      .waitFor()
    await page.getByText('Broker 3 is out of sync in').first().waitFor()
    await victim.spawn()
    await page.getByText('Broker 3 is back', { exact: true }).waitFor()
    await page.getByText('Broker 3 is back in sync in').first().waitFor()
    expect(failures).toEqual([])
    await page.close()
  })
})

/** Memory used by this process, including the dashboard's clients and searches. */
function memory(): number {
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

function liveMemory(): number {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  // The second collection waits until the buffers of the first are freed.
  collect()
  collect()
  return memory()
}

/**
 * Keeps searches from reading the oldest records, so that none can end before a slow browser has stopped it.
 * @returns a function that lets them go on
 */
function holdLastStep(): () => void {
  const { promise, resolve } = Promise.withResolvers<void>()
  const { rules } = tapRequests()
  rules.set('Fetch', (send: () => Promise<unknown>, { topics }: RequestOf<'Fetch'>) => {
    const isLast = topics.some(({ partitions }) => partitions.some(({ fetchOffset }) => fetchOffset === 0))
    return isLast ? promise.then(send) : undefined
  })
  return () => {
    rules.delete('Fetch')
    resolve()
  }
}

async function write(producer: Producer, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await Promise.all(Array.from({ length: 50 }, (_, id) => producer.send('flights', { value: String(id) })))
    await delay(100)
  }
}
