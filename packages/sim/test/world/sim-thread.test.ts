import { expect, it } from 'vitest'
import type { Env } from '@millrace/base'
import { type SimNode, simulate, type World } from '../../src/index.ts'

/** Starts a process with two further threads. All three count their timers. */
function startThreads(world: World): { node: SimNode; ticks: number[]; ended: string[] } {
  const node = world.addNode('n1')
  const ticks = [0, 0, 0]
  const ended: string[] = []
  node.start((main) => {
    const threads = ['a', 'b'].map((name) => main.startThread!(name, () => ended.push(name)))
    const tick = (env: Env, index: number): void =>
      void env.timers.after(10, () => {
        ticks[index]! += 1
        tick(env, index)
      })
    for (const [index, env] of [main, ...threads.map((thread) => thread.env)].entries()) tick(env, index)
  })
  world.runFor(10)
  return { node, ticks, ended }
}

it('a thread ends alone, and its files are closed', () =>
  simulate({ seed: 1 }, (world) => {
    const { node, ticks, ended } = startThreads(world)
    const [kept, lost] = node.threads.map(({ env }) => env.disk.open('/log', 'create'))
    node.threads[1]!.terminate()
    world.runFor(10)
    expect({ ticks, ended }).toEqual({ ticks: [2, 2, 1], ended: ['b'] })
    expect(node.disk.size(kept!)).toBe(0)
    expect(() => node.disk.size(lost!)).toThrow('EBADF')
  }))

it('a paused thread does not hold up the others', () =>
  simulate({ seed: 1 }, (world) => {
    const { node, ticks } = startThreads(world)
    node.threads[0]!.pause()
    world.runFor(40)
    expect(ticks).toEqual([5, 1, 5])
  }))

it('a thread that resumes in a paused process waits for the process', () =>
  simulate({ seed: 1 }, (world) => {
    const { node, ticks } = startThreads(world)
    node.threads[0]!.pause()
    node.pause()
    node.threads[0]!.resume()
    world.runFor(40)
    expect(ticks).toEqual([1, 1, 1])
    node.resume()
    world.runFor(1)
    expect(ticks).toEqual([2, 2, 2])
  }))

it('threads pause and die with their process', () =>
  simulate({ seed: 1 }, (world) => {
    const { node, ticks, ended } = startThreads(world)
    node.pause()
    world.runFor(100)
    node.resume()
    world.runFor(1)
    node.kill()
    world.runFor(100)
    expect({ ticks, ended, threads: node.threads }).toEqual({ ticks: [2, 2, 2], ended: [], threads: [] })
  }))
