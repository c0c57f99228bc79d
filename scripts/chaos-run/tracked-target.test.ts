import { expect, it } from 'vitest'
import type { ChaosTarget } from './chaos-target.ts'
import { TrackedTarget } from './tracked-target.ts'

/** A target on which every call succeeds. */
function trackedWith(traits: Partial<ChaosTarget>): TrackedTarget {
  const target = new Proxy(traits, { get: (known, name) => Reflect.get(known, name) ?? (async () => true) })
  return new TrackedTarget(target as ChaosTarget)
}

const kindsOf = (target: TrackedTarget, node: string): string[] =>
  target.faultsOf(node).map(({ kind }) => kind)

it.each([
  ['processes', { ofSender: false, ofReceiver: false }, ['partition', 'slow', 'clock'], ['partition']],
  ['containers', { ofSender: true, ofReceiver: false }, ['clock'], ['oneway']],
  ['pods', { ofSender: true, ofReceiver: true }, ['clock'], []],
])(
  'lists only the faults that outlast a restart of %s',
  async (_, forgetsLinkFaults, ofRestarted, ofOther) => {
    const target = trackedWith({ forgetsLinkFaults })
    await target.cut('a', 'b')
    await target.cut('b', 'a')
    await target.slow('a')
    await target.setClock('a', 1000)
    await target.pause('a')
    await target.kill('a')
    await target.start('a')
    expect([kindsOf(target, 'a'), kindsOf(target, 'b')]).toEqual([ofRestarted, ofOther])
  },
)

it('lists the faults of a disk until it is wiped', async () => {
  const target = trackedWith({ wipeFreesDisk: true })
  await target.fillDisk('a')
  await target.corruptSegment('a')
  expect(kindsOf(target, 'a')).toEqual(['full-disk', 'corrupt'])
  await target.wipe('a')
  expect(kindsOf(target, 'a')).toEqual(['wipe'])
})

it('does not list a fault that the target could not inject', async () => {
  const target = trackedWith({ pause: () => Promise.reject(new Error('unable to freeze')) })
  await expect(target.pause('a')).rejects.toThrow('unable to freeze')
  expect(kindsOf(target, 'a')).toEqual([])
})
