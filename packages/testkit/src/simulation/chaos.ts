/** Injects random faults, chosen by the seed. No fault corrupts a disk, so no acknowledged record is lost. */
import { anything, custom, listOf, type OptionTable, type Rng, withDefault } from '@millrace/base'
import { resolveOptions } from '@millrace/client'
import { duration } from '../cluster/number-checks.ts'
import type { UndoFault, SimMachine } from './sim-machine.ts'
import type { ChaosOptions, Fault } from './simulation.ts'

interface ChaosContext {
  readonly rng: Rng
  /** The machines that faults may hit now. */
  readonly machines: () => readonly SimMachine[]
  readonly sleep: (ms: number) => Promise<void>
}

/**
 * The largest clock jump in either direction. It keeps any two clocks within an hour of each other, because brokers reject
 * timestamps that are more than an hour ahead.
 */
const CLOCK_JUMP_MS_MAX = 25 * 60_000
/**
 * How long chaos waits at its end for restarted nodes to become ready. The wait needs a limit, because the nodes never become
 * ready if the test keeps the controllers down.
 */
const READY_MS_MAX = 30_000
/** Each fault picks one of these as its longest duration. Most are short, and some outlast a session timeout. */
const MAX_DURATIONS_MS = [500, 500, 2000, 2000, 5000, 5000, 15_000, 90_000]

const FAULT_INJECTORS: Readonly<Record<Fault, (machine: SimMachine, rng: Rng) => UndoFault>> = {
  crash: (machine) => machine.kill(),
  'cut-off': (machine) => machine.cutOff(),
  'lost-messages': (machine) => machine.loseMessages(),
  pause: (machine) => machine.pause(),
  'clock-jump': (machine, rng) => machine.jumpClock(rng.below(2 * CLOCK_JUMP_MS_MAX) - CLOCK_JUMP_MS_MAX),
}
const FAULTS = Object.keys(FAULT_INJECTORS) as Fault[]

const CHAOS_OPTIONS = {
  durationMs: withDefault(duration(), 30_000),
  everyMs: withDefault(duration(1), 2000),
  faults: withDefault(
    custom<readonly Fault[]>(
      `a list of some of ${FAULTS.join(', ')}`,
      (list) =>
        Array.isArray(list) && list.length > 0 && list.every((fault: Fault) => FAULTS.includes(fault)),
    ),
    FAULTS,
  ),
  targets: listOf(anything()),
} satisfies OptionTable<ChaosOptions>

export async function runChaos({ rng, machines, sleep }: ChaosContext, options: ChaosOptions): Promise<void> {
  const { durationMs, everyMs, faults } = resolveOptions('chaos', CHAOS_OPTIONS, options)
  if (machines().length === 0) throw new RangeError('targets must list a node or an application')
  const oneOf = <T>(choices: readonly T[]): T => choices[rng.below(choices.length)]!
  const drawGapMs = (): number => (rng.u32() / 2 ** 32) * 2 * Math.min(everyMs, durationMs / 2)
  const repairs: Promise<void>[] = []
  const hit = new Set<SimMachine>()
  const injectFault = async (machine: SimMachine, lengthMs: number): Promise<void> => {
    const repair = FAULT_INJECTORS[oneOf(faults)](machine, rng)
    hit.add(machine)
    await sleep(lengthMs)
    hit.delete(machine)
    repair()
  }
  let leftMs = durationMs
  for (let gapMs = drawGapMs(); gapMs < leftMs; gapMs = drawGapMs()) {
    await sleep(gapMs)
    leftMs -= gapMs
    // A machine has one fault at a time, and a process that the test has killed stays down.
    const healthy = machines().filter((machine) => machine.process.isAlive && !hit.has(machine))
    if (healthy.length > 0)
      repairs.push(injectFault(oneOf(healthy), Math.min(leftMs, rng.below(oneOf(MAX_DURATIONS_MS)))))
  }
  await Promise.all([sleep(leftMs), ...repairs])
  await Promise.race([Promise.all(machines().map(({ started }) => started)), sleep(READY_MS_MAX)])
}
