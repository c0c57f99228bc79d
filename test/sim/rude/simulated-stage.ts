/** Misbehaving applications on a simulated cluster of three brokers. */
import type { Env } from '@millrace/base'
import { EventKind } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { GroupWatch } from '../groups/group-watch.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { playRudePlan } from './director.ts'
import { playHandlerPlan } from './handlers/handler-director.ts'
import { drawHandlerPlan } from './handlers/handler-plan.ts'
import type { Judge } from './judge.ts'
import { drawKafkajsPlan, drawRudePlan, type RudeFault, type RudePlan, SLOTS } from './plan.ts'
import { slotMachine, type Stage } from './stage.ts'

const RUN_MS_MAX = 1_800_000

/** @returns the judge with its verdict. @throws Violation when the cluster breaks an invariant, or the run never ends */
export function runRudeSeed(seed: number): Promise<Judge> {
  return runPlan(drawRudePlan(seed), playRudePlan)
}

/** Like `runRudeSeed`, for services that use `run` and `runBatches`. */
export function runHandlerSeed(seed: number): Promise<Judge> {
  return runPlan(drawHandlerPlan(seed), playHandlerPlan)
}

/** Like `runRudeSeed`, for kafkajs programs. */
export function runKafkajsSeed(seed: number): Promise<Judge> {
  return runPlan(drawKafkajsPlan(seed), playRudePlan)
}

async function runPlan<Plan extends Pick<RudePlan, 'seed' | 'faults' | 'protocols'>>(
  plan: Plan,
  play: (plan: Plan, stage: Stage, env: Env) => Promise<Judge>,
): Promise<Judge> {
  const brokers = plan.faults.some(({ kind }) => kind !== 'kill' && kind !== 'pause') ? 3 : 1
  let judge: Judge | undefined
  const script = (cluster: SimCluster): void => {
    const { world } = cluster
    using watch = plan.protocols && new GroupWatch(cluster, plan.protocols).start()
    const names = ['director', ...Array.from({ length: SLOTS }, (_, slot) => slotMachine(slot))]
    for (const name of names) world.addNode(name).start(() => {})
    judge = world.perform(world.node('director'), (env) => play(plan, stageOf(cluster), env), RUN_MS_MAX)
    watch?.checkStates()
  }
  await runScripted(
    {
      id: 'rude',
      title: 'the consumer keeps its promises',
      shape: { controllers: 1, brokers, protocols: plan.protocols },
      script,
    },
    plan.seed,
  )
  return judge!
}

function stageOf(cluster: SimCluster): Stage {
  const { world, bootstrap, brokers } = cluster
  const later = (delayMs: number, act: () => void): void =>
    void world.scheduler.schedule(delayMs, EventKind.fault, null, act)
  return {
    bootstrap,
    replicationFactor: brokers.length,
    patienceMs: 240_000,
    run: (machine, main) => world.node(machine).run(main),
    compute(machine, durationMs) {
      later(0, () => world.node(machine).pause())
      later(durationMs, () => world.node(machine).resume())
    },
    kill(machine, onDead) {
      later(0, () => {
        world.node(machine).kill()
        onDead()
        world.node(machine).restart()
      })
    },
    strike(fault) {
      later(0, () => setFault(cluster, fault, true))
      return () => later(0, () => setFault(cluster, fault, false))
    },
  }
}

function setFault({ world, brokers }: SimCluster, { kind, target }: RudeFault, isOn: boolean): void {
  const machine = slotMachine(target % SLOTS)
  if (kind === 'pause') return world.node(machine)[isOn ? 'pause' : 'resume']()
  if (kind === 'cut-off' || kind === 'cut-link') {
    const change = isOn ? 'cut' : 'heal'
    const one = brokers[Math.floor(target / SLOTS) % brokers.length]!
    for (const { plan } of kind === 'cut-off' ? brokers : [one]) {
      world.network[change](machine, plan.name)
      world.network[change](plan.name, machine)
    }
    return
  }
  for (const broker of kind === 'outage' ? brokers : [brokers[target % brokers.length]!]) {
    if (!isOn) broker.start()
    else if (kind !== 'outage' && target % 2 === 0) broker.killShard()
    else broker.kill()
  }
}
