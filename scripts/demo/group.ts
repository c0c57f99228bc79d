/** Three member processes share a topic's partitions, and one of them is killed halfway. */
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'

const MEMBERS = 3
const PATIENCE_MS = 120_000

export interface GroupOutcome {
  readonly processed: number
  readonly twice: number
  /** By the one that was killed. */
  readonly byKilled: number
  /** From its death to the first message of a partition that it had. */
  readonly takenOverMs: number
}

export async function shareInGroup(bootstrap: string, topic: string, records: number): Promise<GroupOutcome> {
  const times = new Map<string, number>()
  const owners = new Map<string, number>()
  const counts = Array.from({ length: MEMBERS }, () => 0)
  let killedMs = Infinity
  let takenOverMs = 0
  const members = counts.map((_, index) =>
    startMember(bootstrap, topic, (partition, offset) => {
      counts[index]! += 1
      const place = `${partition} ${offset}`
      times.set(place, (times.get(place) ?? 0) + 1)
      if (index !== 0 && performance.now() > killedMs && takenOverMs === 0 && owners.get(partition) === 0)
        takenOverMs = performance.now() - killedMs
      owners.set(partition, index)
    }),
  )
  let readyCount = 0
  for (const member of members) member.once('message', () => readyCount++)
  try {
    const giveUpMs = performance.now() + PATIENCE_MS
    const until = async (isDone: () => boolean): Promise<void> => {
      while (!isDone()) {
        if (performance.now() > giveUpMs)
          throw new Error(`the group has processed ${times.size} of ${records} records`)
        await delay(5)
      }
    }
    await until(() => readyCount === MEMBERS)
    for (const member of members) member.send('join')
    await until(() => Math.min(...counts) > 0)
    members[0]!.kill('SIGKILL')
    killedMs = performance.now()
    await until(() => times.size === records)
  } finally {
    for (const member of members) member.kill('SIGKILL')
  }
  const twice = [...times.values()].filter((count) => count > 1).length
  return { processed: times.size, twice, byKilled: counts[0]!, takenOverMs }
}

function startMember(
  bootstrap: string,
  topic: string,
  onProcessed: (partition: string, offset: string) => void,
): ChildProcess {
  const program = fileURLToPath(new URL('member.ts', import.meta.url))
  const child = spawn(process.execPath, [program, bootstrap, 'demo', topic], {
    stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
  })
  createInterface(child.stdout!).on('line', (line) => {
    const [partition, offset] = line.split(' ')
    if (partition !== undefined && offset !== undefined) onProcessed(partition, offset)
  })
  return child
}
