import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { type NodeExit, NodeProcess } from '../../src/dev/node-process.ts'

let folder: string
let node: NodeProcess | null
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-node-'))
  node = null
})
afterEach(async () => {
  await node?.stop(0)
  rmSync(folder, { recursive: true })
})

function started(script: string, onExit: (exit: NodeExit) => void = () => {}): NodeProcess {
  node = new NodeProcess(
    { args: ['--conditions=source', '--input-type=module', '-e', script], logFile: join(folder, 'log') },
    { onExit, mayRestart: () => true },
  )
  node.start()
  return node
}

async function printed(text: string): Promise<void> {
  await vi.waitFor(() => expect(readFileSync(join(folder, 'log'), 'utf8')).toContain(text), WAIT_MS)
}

const CHANNEL = `import { watchParent } from ${JSON.stringify(import.meta.resolve('../../src/program/parent-channel.ts'))}`
const ALIVE = 'setInterval(() => {}, 1000); console.log("alive")'

describe('a node process', () => {
  test('that dies tells its last words and is started again, after longer pauses', async () => {
    const exits: NodeExit[] = []
    started('console.log("last words"); process.exit(3)', (exit) => exits.push(exit))
    await vi.waitFor(() => expect(exits).toHaveLength(2), WAIT_MS)
    expect(exits[0]).toEqual({ how: 3, lastLines: ['last words'], restartInMs: 500 })
    expect(exits[1]).toEqual({ how: 3, lastLines: ['last words', 'last words'], restartInMs: 1000 })
    expect(node!.pid).toBeNull()
  })

  test('stops when it is asked to, and is not started again', async () => {
    const onExit = vi.fn<(exit: NodeExit) => void>()
    const running = started(
      `${CHANNEL}; watchParent().signal.onabort = () => process.exit(0); ${ALIVE}`,
      onExit,
    )
    await printed('alive')
    expect(await running.stop(WAIT_MS)).toBe(true)
    expect(running.pid).toBeNull()
    expect(onExit).not.toHaveBeenCalled()
  })

  test('that was still loading when it was asked to stop finds that out', async () => {
    const loading =
      "if (process.connected) await new Promise((resolve) => process.once('disconnect', resolve))"
    const running = started(`${CHANNEL}; ${loading}; process.exit(watchParent().signal.aborted ? 0 : 1)`)
    expect(await running.stop(WAIT_MS)).toBe(true)
  })

  test('that does not stop is killed after the grace period, which is not a clean end', async () => {
    const running = started(ALIVE)
    await printed('alive')
    expect(await running.stop(50)).toBe(false)
    expect(running.pid).toBeNull()
  })
})
