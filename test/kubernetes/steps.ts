/** What an operator does to a release. Each step returns its figures, or throws. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { globSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { BROKER_PODS, imageValue, PATIENTLY } from '../rig/chart-release.ts'
import { eventually } from '../rig/eventually.ts'
import { FORMATS, registerEachFormat, registryCall } from '../rig/registry-call.ts'
import { BULK, BULK_BYTES } from './bulk.ts'
import { CONTROLLERS, type Installation } from './installation.ts'
import { ROLLOUT_STEPS } from './rollout-steps.ts'
import { createSinglesDuring } from './single-replicas.ts'

export const STEPS = {
  install,
  validate,
  'helm test': (on) => on.change({ replaces: [] }, () => on.release.helm('test', 'millrace', PATIENTLY)),
  'same values': (on) => on.change({ replaces: [] }, () => on.release.upgrade({})),
  'new certificate': changeCertificate,
  update,
  rollback,
  backlog: restartBehindBacklog,
  'delete all pods': deleteAllPods,
  // With a grace period, the preStop hooks may let the pods go one at a time.
  'kill all pods': (on) => deleteAllPods(on, '--now'),
  'empty a volume': emptyVolume,
  'scale to 5': (on) => scale(on, [0, 1, 2, 3, 4]),
  'scale to 3': shrink,
  verdict,
  'schema registry': useSchemaRegistry,
  'new passwords': changePasswords,
  'kept volumes': reinstall,
  ...ROLLOUT_STEPS,
} satisfies Record<string, (on: Installation) => Promise<string[]>>

export type StepName = keyof typeof STEPS

/** At this machine's own speed, the backlog would be copied between two probes, and any probe would pass. */
const SLOW_COPY = [
  { type: 'topic', name: BULK.name, set: { 'follower.replication.throttled.replicas': '*' } },
  { type: 'broker', name: '2', set: { 'follower.replication.throttled.rate': '20000000' } },
] as const
const TLS_PORTS = [9091, 9092, 9093, 8092, 8081]
/** Much less than the 300 s of the periodic election, which must not be what passes the test. */
const LEADERS_RETURN_MS = 60_000

async function install(on: Installation): Promise<string[]> {
  await on.install()
  return [await runsImage(on, on.images.first)]
}

async function validate({ release }: Installation): Promise<string[]> {
  const variants = [
    {},
    { brokers: 1, insecure: true, tls: {}, auth: {}, users: [] },
    { brokers: 5, external: { enabled: true, host: 'broker-{id}.example.com' } },
    { external: { enabled: true, type: 'NodePort', host: '{nodeIP}', firstNodePort: 30_010 } },
    { metrics: { grafanaDashboard: { enabled: true } } },
  ]
  let objects = 0
  for (const values of variants) objects += (await release.validate(values)).length
  await assert.rejects(release.validate({ affinity: { nodeAffinity: { misspelt: {} } } }), /unknown field/)
  await assert.rejects(
    release.validate({ containerSecurityContext: { allowPrivilegeEscalation: true } }),
    /PodSecurity/,
  )
  return [`${objects} objects from ${variants.length} sets of values`]
}

async function useSchemaRegistry({ release, authority, basicLogin }: Installation): Promise<string[]> {
  const url = `https://${release.serviceHost}:8081`
  const ca = authority.cert
  await assert.rejects(registryCall(`${url}/subjects`, { ca }), /401/)
  // Each request may reach another pod, and a pod's list may be a moment behind.
  await eventually(async () =>
    assert.deepEqual(await registerEachFormat(url, { ca, auth: basicLogin }), FORMATS),
  )
  return [`${FORMATS.length} schemas through ${url}`]
}

function changeCertificate(on: Installation): Promise<string[]> {
  return on.change({ replaces: [] }, async () => {
    const fingerprint = await on.issueCertificate()
    for (const host of CONTROLLERS.map((id) => on.release.hostOf(id)))
      for (const port of TLS_PORTS)
        await eventually(async () => {
          await using socket = connect({ host, port, ca: on.authority.cert })
          await once(socket, 'secureConnect')
          assert.equal(
            socket.getPeerCertificate().fingerprint256,
            fingerprint,
            `${host}:${port} has the old certificate`,
          )
        })
  })
}

async function update(on: Installation): Promise<string[]> {
  // Without the hold, the level could rise above what the last release reads, and `rollback` would fail.
  const config = { 'feature.level.hold': (await on.admin.describeFeatures())[0]!.level }
  const figures = await on.change({ replaces: CONTROLLERS }, () =>
    on.release.upgrade({ image: imageValue(on.images.current), config }),
  )
  return [...figures, await leadersReturn(on), await runsImage(on, on.images.current)]
}

async function rollback(on: Installation): Promise<string[]> {
  const figures = await on.change({ replaces: CONTROLLERS }, () =>
    on.release.helm('rollback', 'millrace', '--wait', PATIENTLY),
  )
  return [...figures, await runsImage(on, on.images.first)]
}

/** The pod that a restart takes first stays away while the bulk is written. Nothing but the chart holds the next one back. */
async function restartBehindBacklog(on: Installation): Promise<string[]> {
  const { release, admin } = on
  const volume = await release.volumeOf(2)
  let catchUpMs = 0
  const figures = await on.change({ replaces: CONTROLLERS }, async () => {
    await admin.alterConfigs(SLOW_COPY)
    await release.holdNewPods()
    await release.delete(['pod/millrace-2'])
    await on.bulk.fill()
    assert.equal(bulkBytesIn(volume), 0)
    const startMs = performance.now()
    await release.restart()
    await release.kubectl(
      'wait',
      'statefulset/millrace',
      '--for=jsonpath={.status.readyReplicas}=3',
      PATIENTLY,
    )
    assert.ok(bulkBytesIn(volume) >= BULK_BYTES, 'the pod was ready before it had copied its backlog')
    catchUpMs = performance.now() - startMs
    await release.kubectl('rollout', 'status', 'statefulset/millrace', PATIENTLY)
  })
  await admin.alterConfigs(SLOW_COPY.map(({ type, name, set }) => ({ type, name, remove: Object.keys(set) })))
  const backlog = `ready with ${megabytes(bulkBytesIn(volume))} MB copied after ${Math.round(catchUpMs / 1000)} s`
  return [...figures, backlog, await leadersReturn(on)]
}

async function deleteAllPods(on: Installation, ...flags: readonly string[]): Promise<string[]> {
  const figures = await on.change({ replaces: CONTROLLERS, isOutage: true }, () =>
    on.release.delete(['pods', BROKER_PODS], ...flags),
  )
  return [...figures, await leadersReturn(on)]
}

/** Takes the active controller's volume, as an operator replaces a disk. */
async function emptyVolume(on: Installation): Promise<string[]> {
  const { release, admin } = on
  await on.bulk.fill()
  const { leaderId, voters: before } = await admin.describeQuorum()
  const figures = await on.change({ replaces: [leaderId] }, () =>
    release.delete([`pvc/data-millrace-${leaderId}`, `pod/millrace-${leaderId}`]),
  )
  const { voters } = await admin.describeQuorum()
  assert.deepEqual(idsOf(voters), CONTROLLERS)
  const fresh = voters.filter(({ directoryId }) => before.every((old) => old.directoryId !== directoryId))
  assert.deepEqual(idsOf(fresh), [leaderId], 'the pod is ready, but its new volume has no vote')
  const bytes = bulkBytesIn(await release.volumeOf(leaderId))
  assert.ok(bytes >= BULK_BYTES, `the new volume has only ${bytes} bytes`)
  return [...figures, `${megabytes(bytes)} MB copied`, await leadersReturn(on)]
}

async function shrink(on: Installation): Promise<string[]> {
  let names: string[] = []
  const figures = await scale(on, CONTROLLERS, async (upgrade) => {
    names = await createSinglesDuring(on.admin, upgrade)
  })
  for (const { name, partitions } of await on.admin.describeTopics(names))
    assert.ok(
      partitions.every(({ leader }) => CONTROLLERS.includes(leader)),
      `${name} is offline`,
    )
  return [...figures, `${names.length} new topics with one replica are online`]
}

async function scale(
  on: Installation,
  ids: readonly number[],
  during = (upgrade: Promise<void>) => upgrade,
): Promise<string[]> {
  const { release, admin } = on
  await on.bulk.fill()
  const figures = await on.change({ replaces: [] }, async () => {
    await during(release.upgrade({ brokers: ids.length }))
    assert.deepEqual(await admin.listPartitionReassignments(), [])
  })
  assert.deepEqual(
    (await admin.listBrokers()).map(({ nodeId }) => nodeId),
    ids,
  )
  assert.deepEqual(idsOf((await admin.describeQuorum()).voters), CONTROLLERS)
  const { replicas } = await admin.describeReplicas(null)
  const bytes = ids.map((id) =>
    sum(replicas.filter(({ broker }) => broker === id).map(({ sizeBytes }) => sizeBytes!)),
  )
  const leaders = await leaderCounts(on, ids)
  const spread = `${bytes.map(megabytes).join('/')} MB; leaders ${leaders.join('/')}`
  assert.ok(sum(bytes) >= 3 * BULK_BYTES, `bytes are missing: ${spread}`)
  assert.ok(Math.max(...bytes) <= 1.1 * Math.min(...bytes), `bytes are uneven: ${spread}`)
  assert.ok(Math.max(...leaders) - Math.min(...leaders) <= 1, `leaders are uneven: ${spread}`)
  return [...figures, spread]
}

async function verdict(on: Installation): Promise<string[]> {
  let bytes = 0
  await on.change({ replaces: [] }, async () => (bytes = await on.bulk.verify()))
  return [`${megabytes(bytes)} MB of bulk intact`, await on.traffic.verdict()]
}

/** This locks the test's own admin client out, so it comes after the verdict. */
async function changePasswords(on: Installation): Promise<string[]> {
  const { release } = on
  await on.setAuth({ 'node-password': randomUUID() })
  await assert.rejects(release.upgrade({}), /pre-upgrade hooks failed/)
  assert.match(await release.kubectl('logs', 'job/millrace-scale'), /refuse the node-password/)
  await on.setAuth({ 'admin-password': randomUUID() })
  await release.upgrade({})
  // This logs in as admin, with the Secret's password.
  await release.helm('test', 'millrace', PATIENTLY)
  return []
}

async function leadersReturn(on: Installation): Promise<string> {
  await eventually(async () => {
    const astray = (await on.partitions()).filter(({ leader, replicas }) => leader !== replicas[0])
    assert.equal(astray.length, 0, `${astray.length} partitions are not led by their first replica`)
  }, LEADERS_RETURN_MS)
  return `leaders ${(await leaderCounts(on, CONTROLLERS)).join('/')}`
}

async function reinstall({ release }: Installation): Promise<string[]> {
  await release.helm('uninstall', 'millrace')
  await assert.rejects(release.upgrade({ controllers: 1 }), /volumes that were made with controllers=3/)
  await release.upgrade({ controllers: 3 }, '--dry-run=server')
  return []
}

async function leaderCounts(on: Installation, ids: readonly number[]): Promise<number[]> {
  const partitions = await on.partitions()
  return ids.map((id) => partitions.filter(({ leader }) => leader === id).length)
}

async function runsImage({ release }: Installation, expected: string): Promise<string> {
  for (const { image } of await release.pods())
    assert.ok([expected, `${expected}:latest`].includes(image), `a pod runs ${image}`)
  return expected
}

function bulkBytesIn(volume: string): number {
  return sum(
    globSync(`${BULK.name}-*/*.log`, { cwd: volume }).map((path) => statSync(join(volume, path)).size),
  )
}

function idsOf(nodes: readonly { readonly id: number }[]): number[] {
  return nodes.map(({ id }) => id).toSorted((a, b) => a - b)
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}

function megabytes(bytes: number): number {
  return Math.round(bytes / 1e6)
}
