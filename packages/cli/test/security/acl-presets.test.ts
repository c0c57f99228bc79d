// @module-tag volume
/** The presets of two users with similar names, judged by the authorizer on the names that their programs use. */
import { type Acl, encodeAcl } from '@millrace/client'
import { AclIndex, decideAccess } from '@millrace/protocol'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { buildAcls } from '../../src/security/acl-change.ts'
import { findNewOverlaps } from '../../src/security/acl-guards.ts'

type Name = readonly [type: Acl['resourceType'], name: string]
interface Application {
  readonly options: Parameters<typeof buildAcls>[1]
  readonly names: readonly Name[]
}

const RUNS = runs(1000, 60)

const topics = (...names: string[]): Name[] => names.map((name) => ['topic', name])
const ids = (group: string): Name[] =>
  ['0a1b', 'de77', 'static-1'].map((end) => ['transactional-id', `${group}-${end}`])
const ofRun = (group: string): Name[] => [
  ['group', group],
  ...topics(`dlq.${group}`, ...['0', '1000', '30000', 'redriven'].map((end) => `retry.${group}.${end}`)),
]
const ofState = (group: string): Name[] => [
  ...ofRun(group),
  ...ids(group),
  ...topics(...['_checkpoint', '_by-key', 'eu', 'sums'].map((store) => `store.${group}.${store}`)),
]
function ofScheduler(target: string): Name[] {
  const group = `millrace-schedule.${target}`
  const stores = ['_timers', '_messages', '_sent', '_checkpoint'].map((store) => `store.${group}.${store}`)
  return [['group', group], ...ids(group), ...topics(group, `dlq.${group}`, ...stores)]
}
const ofWorker = (group: string, queue: string): Name[] => [
  ...ofRun(group),
  ['group', `${group}.retry`],
  ...topics(`retry.${group}.control`, `retry.${group}.jobs.${queue}`),
  ...ofScheduler(`retry.${group}.jobs.${queue}`),
]

const consumer = { consumer: true, topic: ['input'] } as const
const worker =
  (queue: string, allowed = queue) =>
  (name: string): Application => ({
    options: { ...consumer, worker: true, topic: [allowed], group: [name] },
    names: ofWorker(name, queue),
  })
const KINDS: Record<string, (name: string) => Application> = {
  run: (name) => ({ options: { ...consumer, group: [name] }, names: ofRun(name) }),
  delays: (name) => ({
    options: { ...consumer, group: [name], retryDelays: [1000, 30_000] },
    names: ofRun(name),
  }),
  state: (name) => ({
    options: { ...consumer, state: true, group: [name], transactionalIdPrefix: [`${name}-`] },
    names: ofState(name),
  }),
  worker: worker('mails'),
  'worker of a number': worker('1000'),
  'worker of all topics': worker('mails', '*'),
  scheduler: (name) => ({ options: { scheduler: true, topic: [name] }, names: ofScheduler(name) }),
}
const PREFIX_KINDS: typeof KINDS = {
  groups: (name) => ({
    options: { ...consumer, state: true, retries: true, groupPrefix: [name], transactionalIdPrefix: [name] },
    names: ofState(`${name}x`),
  }),
  schedulers: (name) => ({
    options: { scheduler: true, topicPrefix: [name] },
    names: ofScheduler(`${name}x`),
  }),
}
const ENDINGS =
  '.3ds .eu -eu -de .retry .jobs .jobs.eu .1000 .0 .redriven .control -static s _eu .eu.x'.split(' ')

/** Adds the ACLs as an administrator does, who follows the printed remedy. @returns null if there is none */
function add(
  before: readonly Acl[],
  user: string,
  { options }: Application,
  existing: string[] = [],
): Acl[] | null {
  const change = { before, adding: buildAcls(user, options).acls, deleting: [], topics: existing }
  const overlaps = findNewOverlaps(change)
  if (overlaps.some(({ deny }) => deny === null)) return null
  const denials = overlaps.map(({ principal, deny }): Acl => ({
    principal,
    host: '*',
    permission: 'deny',
    operation: 'all',
    ...deny!,
  }))
  expect(findNewOverlaps({ ...change, before: [...before, ...denials] })).toEqual([])
  return [...before, ...denials, ...change.adding]
}

function usable(acls: readonly Acl[], user: string, names: readonly Name[]): Name[] {
  const index = new AclIndex(acls.map(encodeAcl))
  const policy = { superUsers: [], allowsEveryoneWithoutAcl: false }
  const subject = {
    principal: `User:${user}`,
    host: '*',
    permission: 'allow',
    patternType: 'literal',
  } as const
  return names.filter(([resourceType, resourceName]) =>
    (['read', 'write'] as const).some(
      (operation) =>
        decideAccess(index, encodeAcl({ ...subject, operation, resourceType, resourceName }), policy)
          .isAllowed,
    ),
  )
}

/** @returns whether both got their ACLs */
function checkPair(one: Application, other: Application): boolean {
  // Read on all topics is what that user was meant to get.
  const isNarrow = (acl: Acl): boolean => acl.resourceName !== '*'
  const outcomes = [
    [one, other],
    [other, one],
  ].map(([first, second]) => {
    const acls = add(add([], 'first', first!)!, 'second', second!)?.filter(isNarrow)
    if (acls === undefined) return false
    expect([usable(acls, 'first', second!.names), usable(acls, 'second', first!.names)]).toEqual([[], []])
    expect([usable(acls, 'first', first!.names), usable(acls, 'second', second!.names)]).toEqual([
      first!.names,
      second!.names,
    ])
    return true
  })
  expect(outcomes[0]).toBe(outcomes[1])
  return outcomes[0]!
}

const anyOf = (kinds: typeof KINDS) => fc.constantFrom(...Object.keys(kinds))

it('no preset covers a neighbour or lacks a name of its own, whichever user is added first', () => {
  const anyEnding = fc.array(fc.constantFrom(...ENDINGS), { minLength: 1, maxLength: 2 })
  fc.assert(
    fc.property(anyOf(KINDS), anyOf(KINDS), anyEnding, (one, other, ending) => {
      checkPair(KINDS[one]!('pay'), KINDS[other]!(`pay${ending.join('')}`))
    }),
    { numRuns: RUNS },
  )
})

it('a prefix covers no group or topic with a shorter name', () => {
  const anyEnding = fc.constantFrom('.', '-', '.3', '.e', '.r', '-d', '.j', '.jobs.', '._', '.eu.', 's')
  fc.assert(
    fc.property(anyOf(KINDS), anyOf(PREFIX_KINDS), anyEnding, (one, other, ending) => {
      checkPair(KINDS[one]!('pay'), PREFIX_KINDS[other]!(`pay${ending}`))
    }),
    { numRuns: RUNS },
  )
})

it.for(['.3ds', '.eu', '-eu', '-de', '.jobs', 's'])(
  'pay and pay%s can have the same preset side by side',
  (ending) => {
    for (const kind of ['run', 'state', 'worker', 'scheduler'])
      expect(checkPair(KINDS[kind]!('pay'), KINDS[kind]!(`pay${ending}`)), kind).toBe(true)
  },
)

it.for(ENDINGS)("the topics of a super user's pay%s are protected too", (ending) => {
  for (const kind of ['run', 'state', 'worker', 'scheduler']) {
    const names = KINDS[kind]!(`pay${ending}`).names.filter(([type]) => type === 'topic')
    const acls = add(
      [],
      'first',
      KINDS[kind]!('pay'),
      names.map(([, name]) => name),
    )
    expect(usable(acls ?? [], 'first', names), kind).toEqual([])
  }
})

it.for(ENDINGS)('one user may have pay and pay%s, and two users the same group', (ending) => {
  for (const [kind, application] of Object.entries(KINDS)) {
    const before = buildAcls('first', application('pay').options).acls
    const overlaps = (user: string, name: string) =>
      findNewOverlaps({
        before,
        adding: buildAcls(user, application(name).options).acls,
        deleting: [],
        topics: [],
      })
    expect([overlaps('first', `pay${ending}`), overlaps('second', 'pay')], kind).toEqual([[], []])
  }
})
