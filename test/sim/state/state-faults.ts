/** Carries out the faults of `--state`. */
import { EventKind } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { MemberSlot } from './member-slot.ts'
import type { StateFault } from './state-plan.ts'

type Heal = () => void

const RESET_EVERY_MS = 400

/** Call it, and its result, outside of any process. @returns the function that ends the fault */
export function strike(cluster: SimCluster, slots: readonly MemberSlot[], fault: StateFault): Heal {
  const { world, brokers, nodes } = cluster
  const slot = slots[fault.member]!
  const broker = brokers[fault.broker % brokers.length]!
  const [member, one] = [slot.node.name, broker.plan.name]
  const all = brokers.map(({ plan }) => plan.name)
  const cut = (from: readonly string[], to: readonly string[]): Heal => {
    const links = from.flatMap((a) => to.filter((b) => b !== a).map((b) => world.network.link(a, b)))
    for (const link of links) link.cut()
    return () => links.forEach((link) => link.heal())
  }
  const separate = (name: string, others: readonly string[]): Heal =>
    both(cut([name], others), cut(others, [name]))
  switch (fault.kind) {
    case 'kill':
      slot.kill()
      return hold([slot])
    case 'restart':
      return hold([slot])
    case 'backlog':
      return hold(slots)
    case 'pause':
      slot.node.pause()
      return () => slot.node.resume()
    case 'cut-off':
      return separate(member, all)
    case 'cut-link':
      return separate(member, [one])
    case 'lose-messages':
      return repeat(cluster, () => all.forEach((name) => world.network.resetOneSide(member, name)))
    case 'hold-commit':
      return atCommit(slot, () => cut([member], all))
    case 'lose-commit-answer':
      return atCommit(slot, () =>
        both(cut(all, [member]), () => all.forEach((name) => world.network.reset(member, name))),
      )
    case 'kill-at-commit':
      return atCommit(slot, () => {
        world.scheduler.schedule(fault.broker * 4, EventKind.fault, null, () => slot.kill())
        return () => {}
      })
    case 'damage-file':
      slot.folder?.damage()
      return () => {}
    case 'crash':
      if (fault.broker % 2 === 0) broker.killShard()
      else broker.kill()
      return () => broker.start()
    case 'outage':
      for (const each of brokers) each.kill()
      return () => brokers.forEach((each) => each.start())
    case 'freeze':
      world.node(one).pause()
      return () => world.node(one).resume()
    case 'isolate':
      return separate(
        one,
        nodes.map(({ plan }) => plan.name),
      )
    case 'slow-markers':
      return repeat(cluster, () => {
        for (const other of all) if (other !== one) world.network.clog(other, one, RESET_EVERY_MS - 10)
      })
  }
}

function hold(slots: readonly MemberSlot[]): Heal {
  for (const slot of slots) slot.holds++
  return () => slots.forEach((slot) => slot.holds--)
}

function atCommit(slot: MemberSlot, begin: () => Heal): Heal {
  let heal: Heal = () => (slot.ambush = null)
  slot.ambush = () => (heal = begin())
  return () => heal()
}

function repeat({ world }: SimCluster, act: () => void): Heal {
  let isOver = false
  const again = (): void => {
    if (isOver) return
    act()
    world.scheduler.schedule(RESET_EVERY_MS, EventKind.fault, null, again)
  }
  again()
  return () => (isOver = true)
}

function both(one: Heal, other: Heal): Heal {
  return () => {
    one()
    other()
  }
}
