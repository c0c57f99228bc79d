import { expect, it, vi } from 'vitest'
import { claimPort } from '../src/index.ts'
import { LoopbackNet } from './virtual/loopback-net.ts'
import { ENDPOINT, RawPeer } from './virtual/raw-peer.ts'
import { VirtualWorld } from './virtual/world.ts'

it('a claimed port serves nobody, and is taken until it is released', async () => {
  const world = new VirtualWorld()
  const loopback = new LoopbackNet(world)
  const listen = vi.spyOn(loopback.net, 'listen')
  const claim = async () => (await Promise.all([claimPort(loopback.net, ENDPOINT), world.settle()]))[0]
  const claimed = await claim()
  const peer = new RawPeer(loopback)
  await expect(claim()).rejects.toThrow('in use')
  await world.settle()
  expect([listen.mock.calls[0]![0].bindOnly, peer.closed]).toEqual([true, 'eof'])
  claimed.release()
  expect((await claim()).port).toBe(ENDPOINT.port)
})
