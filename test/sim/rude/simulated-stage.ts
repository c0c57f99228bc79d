/** Misbehaving applications on a simulated cluster of three brokers. */
import { EventKind } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { playRudePlan } from './director.ts'
import type { Judge } from './judge.ts'
import { drawRudePlan, type RudeFault, SLOTS } from './plan.ts'
import { slotMachine, type Stage } from './stage.ts'

const RUN_MS_MAX = 1_800_000

/** @returns the judge with its verdict. @throws Violation when the cluster breaks an invariant, or the run never ends */
export async function runRudeSeed(seed: number): Promise<Judge> {
  const plan = drawRudePlan(seed)
  const brokers = plan.faults.length > 0 ? 3 : 1
  let judge: Judge | undefined
  const script = (cluster: SimCluster): void => {
    const { world } = cluster
    const names = ['director', ...Array.from({ length: SLOTS }, (_, slot) => slotMachine(slot))]
    for (const name of names) world.addNode(name).start(() => {})
    judge = world.perform(
      world.node('director'),
      (env) => playRudePlan(plan, stageOf(cluster), env),
      RUN_MS_MAX,
    )
  }
  await runScripted(
    { id: 'rude', title: 'the consumer keeps its promises', shape: { controllers: 1, brokers }, script },
    seed,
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
    strike(fault) {
      later(0, () => setFault(cluster, fault, true))
      return () => later(0, () => setFault(cluster, fault, false))
    },
  }
}

function setFault({ world, brokers }: SimCluster, { kind, target }: RudeFault, isOn: boolean): void {
  if (kind === 'cut-off') {
    const change = isOn ? 'cut' : 'heal'
    for (const { plan } of brokers) {
      world.network[change](slotMachine(target), plan.name)
      world.network[change](plan.name, slotMachine(target))
    }
    return
  }
  for (const broker of kind === 'outage' ? brokers : [brokers[target % brokers.length]!]) {
    if (isOn) broker.kill()
    else broker.start()
  }
}
