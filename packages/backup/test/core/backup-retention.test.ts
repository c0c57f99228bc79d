import { seededRng } from '@millrace/base'
import { expect, test } from 'vitest'
import { checkpointName } from '../../../tiering/src/keys.ts'
import { computeExpiries, longestRetentionMs } from '../../src/core/backup-retention.ts'
import { idOf } from '../rig.ts'
import { DAY, HOUR, MINUTE, NO_TIERS, START } from '../sweep-rig.ts'

const DEFAULTS = { ...NO_TIERS, hourly: 24, daily: 7 }

/** A store whose backups are deleted as soon as they expire. */
class History {
  names = []
  #number = 0

  constructor(policy) {
    this.policy = policy
  }

  add(sinceStartMs, fields = {}) {
    const atMs = START + sinceStartMs
    const parts = { storeId: idOf('a'), number: ++this.#number, atMs, writtenAtMs: atMs, cutId: idOf('c') }
    this.names.push(checkpointName({ ...parts, isBackup: true, ...fields }))
    return this
  }

  expiries() {
    return computeExpiries(this.names, this.policy, () => undefined)
  }

  expire(sinceStartMs) {
    this.names = this.expiries()
      .filter(
        ({ expiresAtMs, needsLaterBackups }) => needsLaterBackups || expiresAtMs >= START + sinceStartMs,
      )
      .map(({ name }) => name)
  }

  run(fromMs, toMs, everyMs, fields) {
    for (let ms = fromMs; ms <= toMs; ms += everyMs) this.add(ms, fields).expire(ms + 1)
    return this
  }

  hours() {
    return this.names.map(({ atMs }) => (atMs - START) / HOUR)
  }

  /** Such as `daily 168`, with the expiry in hours. */
  summary() {
    return this.expiries().map(({ tier, expiresAtMs }) => `${tier} ${(expiresAtMs - START) / HOUR}`)
  }
}

test('the first backup of each hour, day and week is kept for its number of periods', () => {
  const history = new History({ ...NO_TIERS, hourly: 3, daily: 2, weekly: 2 })
  for (const hours of [-1, 0.25, 0.5, 1.5, 24.5]) history.add(hours * HOUR)
  expect(history.summary()).toEqual(['weekly 335', 'weekly 336.25', 'recent 2.5', 'hourly 26', 'daily 72.5'])
  expect(history.expiries().map(({ isNewest }) => isNewest)).toEqual([false, false, false, false, true])
  expect(longestRetentionMs(history.policy)).toBe(14 * DAY)
})

test('with the defaults, a cluster has its last hour, 24 hourly backups and 7 daily ones', () => {
  const hours = new History(DEFAULTS).run(0, 9 * DAY + 30 * MINUTE, 30 * MINUTE).hours()
  const hourly = Array.from({ length: 23 }, (_, at) => 193 + at)
  expect(hours).toEqual([72, 96, 120, 144, 168, 192, ...hourly, 215.5, 216, 216.5])
})

test.each([
  ['an outage', 30 * DAY],
  ['a jump of the clock', 3650 * DAY],
])('after %s, old backups are replaced one by one', (_, gapMs) => {
  const history = new History({ ...NO_TIERS, daily: 3 }).run(0, 3 * DAY, DAY)
  expect(
    history
      .run(gapMs, gapMs + 2 * HOUR, HOUR)
      .hours()
      .slice(0, 3),
  ).toEqual([48, 72, gapMs / HOUR])
})

test('backups that a wrong clock has dated in the past or the future do not displace the history', () => {
  for (const jumpMs of [-3650 * DAY, 3650 * DAY]) {
    const history = new History(DEFAULTS).run(0, 2 * DAY, HOUR).run(jumpMs, jumpMs + HOUR, 5 * MINUTE)
    history.run(2 * DAY + HOUR, 2 * DAY + 3 * HOUR, 30 * MINUTE)
    expect(history.hours()).toEqual(expect.arrayContaining([0, 24, 40, 48, 49, 50]))
  }
})

test('rare backups are kept for the configured time, not for that number of backups', () => {
  expect(new History({ ...DEFAULTS, intervalMs: DAY }).run(0, 20 * DAY, DAY).names).toHaveLength(7)
})

test('with backups off, all but the last one expire in time', () => {
  const history = new History(DEFAULTS).run(0, 2 * DAY, HOUR)
  expect(history.run(3 * DAY, 10 * DAY, DAY, { isBackup: false }).hours()).toEqual([48, 216, 240])
})

test('partial backups have a history of their own, and do not displace complete ones', () => {
  const history = new History({ ...NO_TIERS, daily: 2 }).run(0, 2 * DAY, DAY)
  history.run(3 * DAY, 6 * DAY + 4 * HOUR, 2 * HOUR, { isPartial: true })
  expect(history.hours()).toEqual([24, 48, 120, 144, 146, 148])
  expect(
    history
      .add(6 * DAY + 5 * HOUR)
      .summary()
      .at(-1),
  ).toBe('daily 197')
})

test('a backup that its successor did not know is not the first of its period', () => {
  const history = new History({ ...NO_TIERS, daily: 1 }).add(0).add(HOUR)
  const tiers = (known) =>
    computeExpiries(history.names, history.policy, () => ({ backupKey: known })).map(({ tier }) => tier)
  expect(tiers('')).toEqual(['recent', 'daily'])
  expect(tiers(history.names[0].key)).toEqual(['daily', 'recent'])
  history.names.pop()
  history.add(HOUR, { storeId: idOf('b') })
  expect(tiers('')).toEqual(['daily', 'recent'])
})

test('no backup expires earlier than was shown, whatever follows it', () => {
  for (let seed = 1; seed <= 12; seed++) {
    const rng = seededRng(seed)
    const history = new History({
      ...NO_TIERS,
      hourly: rng.below(6),
      daily: rng.below(4),
      weekly: rng.below(3),
    })
    const shown = new Map()
    const earlier = []
    for (let step = 0, ms = 0; step < 150; step++) {
      ms += 1 + rng.below([20 * MINUTE, 20 * MINUTE, 3 * HOUR, 4 * DAY][rng.below(4)])
      history.add(ms, { isPartial: rng.below(4) === 0 })
      for (const { name, expiresAtMs } of history.expiries()) {
        if (expiresAtMs < shown.get(name)) earlier.push(`seed ${seed}: ${name.number}`)
        shown.set(name, expiresAtMs)
      }
      history.expire(ms)
    }
    expect(earlier).toEqual([])
  }
})
