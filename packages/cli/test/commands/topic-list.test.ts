import { stripVTControlCharacters } from 'node:util'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { ApplicationRig } from '../application-rig.ts'

const server = await startEmbeddedServer({ settings: PATIENT })
const rig = new ApplicationRig(server.bootstrap)
afterAll(async () => {
  for (const each of [rig, server]) await each.close()
})

const SCHEDULER = 'millrace-schedule.retry.mailer.jobs.mailer-in'

beforeAll(async () => {
  await Promise.all([
    rig.count('transform', 'billing', 'a', { a: 1 }),
    rig.queue('mailer'),
    rig.create('dlq.gone'),
  ])
  for (const group of ['mailer.retry', SCHEDULER, 'gone.retry'])
    await rig.admin.alterGroupOffsets(group, [{ topic: 'mailer-in', partition: 0, offset: 0 }])
})

async function list(line: string, { isTerminal = false } = {}): Promise<string> {
  const before = process.stdout.isTTY
  process.stdout.isTTY = isTerminal
  try {
    return stripVTControlCharacters((await rig.succeeds(line)).stdout)
  } finally {
    process.stdout.isTTY = before
  }
}

const firstWords = (text: string): string[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => line.split(' ')[0]!)
const PLAIN = ['TOPIC', 'billing-in', 'billing-out', 'dlq.gone', 'mailer-in', 'mailer-out']

test("a terminal gets one line for each application's topics, and still every orphan", async () => {
  const text = await list('topic list', { isTerminal: true })
  expect(firstWords(text)).toEqual([...PLAIN, '', 'APPLICATION', 'billing', 'mailer'])
  expect(text).toMatch(/^billing +2 +4 +1 +[\d.]+ k?B +changelog, checkpoint$/m)
  expect(await list('topic list --all', { isTerminal: true })).toBe(await list('topic list'))
})

test('a pipe gets every topic at the start of its line, grouped by application', async () => {
  const text = await list('topic list')
  expect(firstWords(text).slice(0, 8)).toEqual([
    ...PLAIN,
    'store.billing._checkpoint',
    'store.billing.counts',
  ])
  expect(firstWords(text).slice(1).toSorted()).toEqual(
    (await rig.topics('')).filter((name) => !name.startsWith('__')),
  )
  expect(text).toMatch(/^billing-in +2 +\S{22} +1 +\d+ B$/m)
  expect(text).toMatch(new RegExp(`^${SCHEDULER} .* mailer +schedule$`, 'm'))
})

test('JSON has every topic, in the order of their names', async () => {
  const { topics } = JSON.parse(await list('topic list --internal --output json', { isTerminal: true }))
  expect(topics).toMatchObject(await rig.admin.listTopics())
  expect(topics.at(-1)).toMatchObject({
    replicationFactor: 1,
    sizeBytes: expect.any(Number),
    application: 'billing',
    kind: 'changelog',
  })
})

test("a queue's own groups are counted in a terminal, and follow it in a pipe", async () => {
  const folded = await list('group list', { isTerminal: true })
  expect(firstWords(folded)).toEqual(['GROUP', 'billing', 'gone.retry', 'mailer'])
  expect(folded).toMatch(/^mailer .* 1 retry group, 1 scheduler group$/m)
  const piped = await list('group list')
  expect(firstWords(piped)).toEqual(['GROUP', 'billing', 'gone.retry', 'mailer', 'mailer.retry', SCHEDULER])
  expect(piped).toMatch(/^mailer\.retry .* mailer +retry$/m)
  expect(await list('group list --all', { isTerminal: true })).toBe(piped)
})
