/** Users, ACLs and quotas that are deleted while a broker is connected, blocked, cut off, down or out of space. */
import { assert } from '@millrace/base'
import { completeAcl, encodeAcl } from '@millrace/client'
import { stub } from '@millrace/sim'
import { Shard } from '../../../packages/broker/src/shard/shard.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { FOUNDER, GUESTS, ROOT, type SecurityLoad, VAULT } from '../security/accounts.ts'
import { SecurityRun } from '../security/security-run.ts'
import { aclOf, hasRule, VAULT_RULES } from '../security/vault-acls.ts'
import {
  cutOff,
  reconnect,
  requireActive,
  requireServing,
  type ScriptedScenario,
  separate,
} from './scripted-cluster.ts'

const LOAD: SecurityLoad = { changeEveryMs: 1000, firstUserMs: 0, earlyKills: 0 }
const AGE_MS_MAX = 20_000
const CALL_MS = 60_000
const WARNING = 'may have changed'
const SHORT_LOG = { segmentBytes: 1024, snapshotBytes: 500 }
const [GUEST] = GUESTS
const [MAY_WRITE, MAY_READ, MAY_ALTER] = VAULT_RULES

function secure(cluster: SimCluster, load: SecurityLoad): SecurityRun {
  const run = new SecurityRun(cluster, load)
  run.setUp([{ principal: 'User:nobody', operation: 'read', resourceType: 'topic', resourceName: VAULT }], [])
  return run
}

function deleteFounder({ world }: SimCluster, { machine, administrator }: SecurityRun): void {
  world.perform(machine, () => administrator.deleteUser(FOUNDER), CALL_MS)
}

/** @returns whether the last broker lets the first user read */
function servesFounder({ world }: SimCluster, { machine, probes }: SecurityRun): boolean {
  const probe = probes.at(-1)!
  const before = probe.counts.allowed
  world.perform(machine, () => probe.use(FOUNDER, 'read'), CALL_MS)
  return probe.counts.allowed > before
}

const loud: ScriptedScenario = {
  id: 'old-rights-are-loud',
  title:
    'while a broker is cut off, a revocation fails, and the broker keeps logging that its users and ACLs may be old',
  shape: { controllers: 1, brokers: 2, security: LOAD },
  script(cluster) {
    const { world, brokers } = cluster
    const run = secure(cluster, LOAD)
    const broker = brokers.at(-1)!
    const warned: string[] = []
    world.log.listeners.push(({ node, message }) => void (message.includes(WARNING) && warned.push(node)))
    world.runFor(AGE_MS_MAX)
    cutOff(cluster, broker, true)
    const { acknowledged } = run.administrator
    deleteFounder(cluster, run)
    assert(run.administrator.acknowledged === acknowledged, 'the deletion has succeeded')
    world.runFor(80_000)
    assert(servesFounder(cluster, run), 'the broker has stopped serving')
    assert(
      warned.length >= 2 && warned.every((node) => node === broker.plan.name),
      `these nodes have warned: ${warned.join()}`,
    )
    reconnect(cluster, broker)
    run.check()
    assert(!servesFounder(cluster, run), 'the deleted user is still served')
  },
}

/** @param strike keeps the metadata from the broker. @returns a function that ends this */
function bounded(
  id: string,
  cause: string,
  strike: (cluster: SimCluster, broker: ClusterNode) => () => void,
): ScriptedScenario {
  const load = { ...LOAD, metadataAgeMsMax: AGE_MS_MAX }
  return {
    id,
    title: `a broker ${cause} serves a deleted user for at most security.metadata.max.age.ms, also after a restart`,
    shape: { controllers: 1, brokers: 2, security: load },
    script(cluster) {
      const { world, brokers } = cluster
      const run = secure(cluster, load)
      const broker = brokers.at(-1)!
      world.runFor(2 * AGE_MS_MAX)
      assert(
        brokers.every(({ machine }) => machine.halts.length === 0),
        'a healthy broker has stopped',
      )
      const heal = strike(cluster, broker)
      const endMs = world.nowMs + AGE_MS_MAX
      deleteFounder(cluster, run)
      assert(servesFounder(cluster, run), 'the broker has stopped too early')
      world.runFor(endMs + 1000 - world.nowMs)
      assert(
        broker.machine.halts.some((reason) => reason.includes(WARNING)),
        'the broker has not stopped',
      )
      for (let second = 0; second < 10; second++) {
        assert(!servesFounder(cluster, run), 'the deleted user is still served')
        world.runFor(1000)
      }
      heal()
      requireServing(cluster)
      run.check()
    },
  }
}

const openConnections: ScriptedScenario = {
  id: 'rights-on-open-connections',
  title: 'the deletion of a user or an ACL also applies to connections that have used it',
  shape: { controllers: 1, security: LOAD },
  script(cluster) {
    const run = secure(cluster, LOAD)
    run.check()
    cluster.world.perform(run.machine, () => run.administrator.deleteAcl(GUEST, MAY_WRITE), CALL_MS)
    deleteFounder(cluster, run)
    run.check()
  },
}

const fromSnapshot: ScriptedScenario = {
  id: 'rights-from-snapshot',
  title:
    'a broker that catches up from a snapshot drops the deleted users, ACLs and quotas, and keeps the others',
  shape: { controllers: 1, brokers: 2, security: LOAD, ...SHORT_LOG },
  script(cluster) {
    const { world, brokers, controllers } = cluster
    const run = secure(cluster, LOAD)
    const { machine, administrator } = run
    const broker = brokers.at(-1)!
    world.perform(machine, () => administrator.alterQuota(GUEST, true), CALL_MS)
    run.check()
    const { startCount: lives } = broker.machine
    cutOff(cluster, broker, true)
    // The broker is fenced meanwhile, so the administrator uses the other one.
    world.runFor(5000)
    world.perform(machine, () => administrator.alterQuota(GUEST, false), CALL_MS)
    world.perform(machine, () => administrator.deleteAcl(GUEST, MAY_WRITE), CALL_MS)
    deleteFounder(cluster, run)
    const { endOffset } = controllers[0]!.quorum!.current()
    for (let round = 0; controllers[0]!.files.batchAt(endOffset - 1) !== undefined; round++) {
      assert(round < 200, 'the controller keeps its log')
      world.perform(machine, () => administrator.stamp(), CALL_MS)
    }
    reconnect(cluster, broker)
    run.check()
    assert(broker.machine.startCount === lives, 'the broker has restarted')
  },
}

const lateGrant: ScriptedScenario = {
  id: 'late-grant',
  title:
    "another client's grant that is delayed on its way to the controller does not undo a later revocation",
  shape: { controllers: 1, brokers: 2, security: LOAD },
  script(cluster) {
    const { world, brokers, controllers } = cluster
    const run = secure(cluster, LOAD)
    const { machine, administrator, history } = run
    const link = world.perform(machine, () => run.probes.at(-1)!.dial(ROOT), CALL_MS)
    const creations = [encodeAcl(completeAcl(aclOf(GUEST, MAY_WRITE)))]
    const grant = () => link.request('CreateAcls', { creations }, { timeoutMs: CALL_MS })
    world.perform(machine, grant, CALL_MS)
    separate(cluster, brokers.at(-1)!.plan.name, [controllers[0]!.plan.name])
    machine.run(() => void grant())
    world.runFor(3000)
    world.perform(machine, () => administrator.deleteAcl(GUEST, MAY_WRITE), CALL_MS)
    world.network.healAll()
    world.runFor(10_000)
    assert(!hasRule(history.at(history.newest), GUEST, MAY_WRITE), 'the ACL is back')
    run.check()
  },
}

const afterRestart: ScriptedScenario = {
  id: 'rights-after-restart',
  title: 'a restarted broker serves nobody with the users and ACLs on its disk, until it has caught up',
  shape: { controllers: 1, brokers: 2, security: LOAD, ...SHORT_LOG },
  script(cluster) {
    const { world, brokers } = cluster
    const run = secure(cluster, LOAD)
    const broker = brokers.at(-1)!
    world.runFor(1000)
    broker.kill()
    deleteFounder(cluster, run)
    cutOff(cluster, broker, true)
    broker.start()
    for (let second = 0; second < 5; second++) {
      world.runFor(1000)
      assert(!servesFounder(cluster, run), 'the deleted user is served')
    }
    assert(broker.quorum!.image.security.acls.size > 0, 'the broker had no ACLs on its disk')
    reconnect(cluster, broker)
    requireServing(cluster)
    run.check()
  },
}

const firstUser: ScriptedScenario = {
  id: 'first-user-stays-deleted',
  title: 'a new active controller does not store the deleted first user again',
  shape: { security: LOAD },
  script(cluster) {
    const run = secure(cluster, LOAD)
    deleteFounder(cluster, run)
    const old = requireActive(cluster, CALL_MS)
    old.kill()
    requireActive(cluster, CALL_MS)
    old.start()
    requireServing(cluster)
    run.check()
    assert(!servesFounder(cluster, run), 'the deleted user is served')
  },
}

const forwarded: ScriptedScenario = {
  id: 'old-rights-forwarded',
  title: 'the controller refuses a change that a broker with old ACLs has allowed and forwarded',
  shape: { controllers: 1, brokers: 2, security: LOAD },
  script(cluster) {
    const { world, brokers, checks } = cluster
    const run = secure(cluster, LOAD)
    const probe = run.probes.at(-1)!
    const { disk } = brokers.at(-1)!.machine
    // The broker can't store the change, so it would not acknowledge it. The controller's log shows the outcome.
    const altersVault = (): boolean => {
      const changes = (): number => checks.facts.configValues(VAULT, 'max.message.bytes').length
      const before = changes()
      world.perform(run.machine, () => probe.use(GUEST, 'alter-configs'), CALL_MS)
      return changes() > before
    }
    disk.setCapacity(disk.usedBytes())
    assert(altersVault(), 'the broker does not forward the change')
    for (const rule of [MAY_ALTER, MAY_READ])
      world.perform(run.machine, () => run.administrator.deleteAcl(GUEST, rule), CALL_MS)
    const { allowed } = probe.counts
    world.perform(run.machine, () => probe.use(GUEST, 'read'), CALL_MS)
    assert(probe.counts.allowed > allowed, 'the broker has the new ACLs')
    assert(!altersVault(), 'the vault was changed without the right')
  },
}

const blockedShards: ScriptedScenario = {
  id: 'rights-on-blocked-shards',
  title: 'the deletion of a user succeeds while shards hang, and they serve none of its later requests',
  shape: { controllers: 1, brokers: 2, shards: [2], security: LOAD },
  script(cluster) {
    const { world, brokers } = cluster
    const run = secure(cluster, LOAD)
    const { threads } = brokers.at(-1)!.machine
    assert(servesFounder(cluster, run), 'the user is not served')
    for (const thread of threads) thread.hang()
    world.runFor(10_000)
    const { acknowledged } = run.administrator
    deleteFounder(cluster, run)
    assert(run.administrator.acknowledged > acknowledged, 'the deletion has failed')
    run.machine.run(() => void run.probes.at(-1)!.use(FOUNDER, 'write'))
    world.runFor(100)
    for (const thread of threads) thread.resume()
    requireServing(cluster)
    run.check()
  },
}

/** Keeps one shard from reading the next change, as if it read its sockets and the other shard's messages first. */
function delaySecurity(shard: number): () => void {
  const { publishSecurity } = Shard.prototype
  const shards: Shard[] = []
  const delayed = Promise.withResolvers<void>()
  const unstub = stub(Shard.prototype, 'publishSecurity', async function (this: Shard, update: never) {
    if (shards.push(this) - 1 === shard) await delayed.promise
    await publishSecurity.call(this, update)
  })
  return () => {
    unstub()
    delayed.resolve()
  }
}

const lateShard: ScriptedScenario = {
  id: 'rights-on-late-shard',
  title:
    'a shard that has yet to read a revocation gives no later record to a waiting fetch, and serves no new request',
  shape: { controllers: 1, shards: [2], security: LOAD },
  script(cluster) {
    const { world, brokers } = cluster
    const run = secure(cluster, LOAD)
    const { machine, administrator } = run
    const probe = run.probes[0]!
    const dialMany = (user: string) =>
      world.perform(machine, () => Promise.all(Array.from({ length: 8 }, () => probe.dial(user))), CALL_MS)
    for (const [shard, guest] of GUESTS.entries()) {
      const [readers, idle, writers] = [dialMany(guest), dialMany(guest), dialMany(ROOT)]
      const fetches: Promise<boolean>[] = []
      machine.run(() => fetches.push(...readers.map((link) => probe.awaitRecord(link, 3000))))
      world.runFor(200)
      const release = delaySecurity(shard)
      world.perform(machine, () => administrator.deleteAcl(guest, MAY_READ), CALL_MS)
      machine.run(() => {
        for (const link of writers) fetches.push(probe.write(link).then(() => false))
        for (const link of idle) fetches.push(probe.read(link).then((bytes) => bytes !== null))
      })
      world.runFor(500)
      brokers[0]!.machine.threads[shard]!.env.timers.after(0, release)
      const results = world.perform(machine, () => Promise.all(fetches), CALL_MS)
      assert(!results.includes(true), 'a fetch was served after the revocation')
    }
    run.check()
  },
}

export const securityScenarios: readonly ScriptedScenario[] = [
  openConnections,
  blockedShards,
  lateShard,
  fromSnapshot,
  lateGrant,
  afterRestart,
  firstUser,
  forwarded,
  loud,
  bounded('old-rights-cut-off', 'that is cut off', (cluster, broker) => {
    cutOff(cluster, broker, true)
    return () => reconnect(cluster, broker)
  }),
  bounded('old-rights-disk-full', 'with a full disk', (_cluster, { machine: { disk } }) => {
    disk.setCapacity(disk.usedBytes())
    return () => disk.setCapacity(null)
  }),
]
