import { expect, test } from 'vitest'
import { inputsOf, isBranchMeeting, type Step, stepsOf } from './flow.ts'
import { drawPipelinePlan, type PipelinePlan } from './pipeline-plan.ts'
import { LONG_WITHIN_MS } from './topology.ts'

const SEED_COUNT = 30_000

const SORTING = ['event-time', 'arrival', 'graceMs']
const PAIRING = ['inner', 'left', 'graceMs']

/** Every step of a pipeline, with its options. */
const VARIANTS = Object.entries({
  filter: [],
  map: ['null', 'concurrency'],
  flatMap: [],
  to: [],
  keyBy: ['string', 'json', 'avro'],
  merge: ['branch'],
  deduplicate: SORTING,
  process: [...SORTING, 'timers'],
  aggregate: [
    ...SORTING,
    'tumbling',
    'hopping',
    'session',
    'calendar',
    'total',
    'updates',
    'allowedLatenessMs',
  ],
  join: [...PAIRING, 'branch', 'inner long', 'left long'],
  joinTable: [...PAIRING, 'written by a run'],
  deploy: ['add', 'remove', 'rename', 'stop sorting'],
}).flatMap(([kind, options]) => [kind, ...options.map((option) => `${kind} ${option}`)])

/** The first variant is never directly followed by the second. */
const AVOIDED: readonly [reason: string, first: RegExp, second: RegExp][] = [
  [
    'a pipeline rejects an aggregate of revisions',
    /^aggregate (total|updates|allowedLatenessMs)/,
    /^aggregate/,
  ],
  ['a seed changes only one step', /^deploy/, /^deploy/],
]

test('the seeds draw every step and option directly after every other, apart from the listed pairs', () => {
  const drawn = new Set<string>()
  for (let seed = 1; seed <= SEED_COUNT; seed++)
    for (const pair of pairsOf(drawPipelinePlan(seed))) drawn.add(pair)
  const expected = VARIANTS.flatMap((first) =>
    VARIANTS.filter((second) => !AVOIDED.some(([, one, other]) => one.test(first) && other.test(second))).map(
      (second) => `${first} > ${second}`,
    ),
  )
  expect({
    missing: expected.filter((pair) => !drawn.has(pair)),
    unlisted: [...drawn].filter((pair) => !expected.includes(pair)),
  }).toEqual({ missing: [], unlisted: [] })
})

function pairsOf(plan: PipelinePlan): string[] {
  const steps = plan.runs.flatMap(({ method, flow, ends }) =>
    method === 'pipeline' ? stepsOf(flow, ...ends) : [],
  )
  const variants = new Map(steps.map((step) => [step, variantsOf(plan, step)]))
  return steps.flatMap((step) =>
    inputsOf(step)
      .flatMap((input) => variants.get(input as Step) ?? [])
      .flatMap((first) => variants.get(step)!.map((second) => `${first} > ${second}`)),
  )
}

function variantsOf(plan: PipelinePlan, step: Step): string[] {
  const kind = step.kind === 'relay' ? step.method : step.kind
  const options = [
    ...optionsOf(plan, step),
    'order' in step && step.order,
    'graceMs' in step && step.graceMs !== undefined && 'graceMs',
    'isLeft' in step && (step.isLeft ? 'left' : 'inner'),
    isBranchMeeting(step) && 'branch',
  ]
  return [
    kind,
    ...options.flatMap((option) => (option ? `${kind} ${option}` : [])),
    ...('change' in step ? ['deploy', `deploy ${step.change}`] : []),
  ]
}

function optionsOf({ tables }: PipelinePlan, step: Step): (string | false | undefined)[] {
  if (step.kind === 'map') return [step.makesNull && 'null', step.concurrency !== undefined && 'concurrency']
  if (step.kind === 'keyBy') return [step.serde]
  if (step.kind === 'process') return ['timers']
  if (step.kind === 'join')
    return [step.withinMs === LONG_WITHIN_MS && (step.isLeft ? 'left long' : 'inner long')]
  if (step.kind === 'joinTable') return [!tables.includes(step.table) && 'written by a run']
  if (step.kind !== 'aggregate') return []
  const { window, emit, allowedLatenessMs } = step
  if (window === null) return ['total']
  const type =
    'gapMs' in window
      ? 'session'
      : 'calendar' in window
        ? 'calendar'
        : 'advanceMs' in window
          ? 'hopping'
          : 'tumbling'
  return [type, emit, allowedLatenessMs !== undefined && 'allowedLatenessMs']
}
