/** A broker's checkpoint disagrees with its segments about the log start offset. */
import { assert } from '@millrace/base'
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import { CHANGE_MS, keep, leaderOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { restart, type ScriptedScenario } from './scripted-cluster.ts'

const PATH = `${DATA_FOLDER}/log-start-offset-checkpoint`
const VALUES = ['a', 'b', 'c', 'd', 'e', 'f']

/** Followers would delete their records below the wrong offset too. @param damage gets the file, and its version from an earlier topic of the same name */
function wrongStart(name: string, damage: (present: Buffer, earlier: Buffer) => Buffer): ScriptedScenario {
  return {
    id: `log-start-${name}`,
    title: `a log start offset that is ${name} on one broker deletes nothing, and brings nothing back (trap 32)`,
    shape: { controllers: 1, brokers: 2 },
    script(cluster) {
      const { world, brokers } = cluster
      const [victim, other] = [brokers[0]!, brokers[1]!]
      const { disk } = victim.machine
      const kept = new Map<number, string>()
      const fill = (before: number): ScriptedClient => {
        const client = new ScriptedClient(cluster, `client-${before}`)
        client.createTopic('data', 1, 2)
        keep(kept, client, VALUES)
        client.deleteBefore('data', before)
        return client
      }
      const first = fill(5)
      const earlier = Buffer.from(disk.contentOf(PATH))
      first.deleteTopic('data')
      const client = fill(1)
      kept.delete(0)

      victim.stop(() => {})
      world.runUntil(() => !victim.isUp, CHANGE_MS, 'the end')
      disk.replaceAtRest(PATH, (present) => damage(present, earlier))
      victim.start()
      requireAllInSync(cluster)
      restart(cluster, other)
      assert(leaderOf(cluster) === victim, 'the broker with the wrong file does not lead')
      requireRead(client, kept)
      assert(client.beginning('data') === 1, 'the log start offset has changed')
      world.runFor(10_000)
      assert(disk.contentOf(PATH).includes('data 0 1\n'), 'the file was not repaired')
    },
  }
}

const crashInReset: ScriptedScenario = {
  id: 'log-start-crash-in-reset',
  title:
    "a follower that is killed while it empties its log to begin at its leader's start is not corrupt (trap 35)",
  shape: { controllers: 1, brokers: 2 },
  script(cluster) {
    const { world, brokers } = cluster
    const client = new ScriptedClient(cluster)
    client.createTopic('data', 1, 2, { 'min.insync.replicas': '1' })
    for (let delayMs = 0; delayMs < 8; delayMs += 2) {
      client.produce('data', [`old ${delayMs}`])
      const follower = brokers.find((broker) => broker !== leaderOf(cluster))!
      follower.stop(() => {})
      world.runUntil(() => !follower.isUp, CHANGE_MS, 'the end')
      const [start] = client.produce('data', [`missed ${delayMs}`, `first ${delayMs}`]).slice(-1)
      client.deleteBefore('data', start!)
      const segment = `${DATA_FOLDER}/data-0/${String(start).padStart(20, '0')}.log`
      follower.start()
      world.runUntil(() => follower.machine.disk.files().includes(segment), CHANGE_MS, 'the new segment')
      if (delayMs > 0) world.runFor(delayMs)
      follower.kill()
      follower.start()
      requireAllInSync(cluster)
      const report = world.log.lines().find(({ level }) => level === 'error')
      assert(report === undefined, `a kill after ${delayMs} ms has left an error: ${report?.message}`)
      requireRead(client, new Map([[start!, `first ${delayMs}`]]))
    }
  },
}

export const checkpointScenarios: readonly ScriptedScenario[] = [
  crashInReset,
  wrongStart('corrupt', (present) => Buffer.from(String(present).replace('data 0 1', 'data 0 5'))),
  wrongStart('stale', (_, earlier) => earlier),
]
