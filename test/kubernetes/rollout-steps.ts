/** The steps of oldest.systems.test.ts. Each returns its figures, or throws. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:tls'
import type { Authority } from '../rig/certificates.ts'
import { CHART, imageValue, PATIENTLY } from '../rig/chart-release.ts'
import { eventually } from '../rig/eventually.ts'
import { CONTROLLERS, type Installation } from './installation.ts'

export const ROLLOUT_STEPS = {
  'refused upgrade': upgradeWithPodDown,
  'new chart': upgradeChart,
  'new CA': rotateAuthority,
  'held rollout': restartWithPodDown,
  'stop all pods': stopAllPods,
} satisfies Record<string, (on: Installation) => Promise<string[]>>

const PAUSE_SECONDS = 25

/** These pods stop after two minutes whatever happens, so only the hook can protect them. */
function upgradeWithPodDown(on: Installation): Promise<string[]> {
  const { release } = on
  return on.change({ replaces: [0] }, async () => {
    const bringBack = await release.strand(0)
    release.chart = CHART
    await assert.rejects(
      release.upgrade({ terminationGracePeriodSeconds: 86_400 }),
      /pre-upgrade hooks failed/,
    )
    assert.match(await release.kubectl('logs', 'job/millrace-scale'), /would leave two of them down/)
    await bringBack()
  })
}

async function upgradeChart(on: Installation): Promise<string[]> {
  const { release } = on
  release.chart = CHART
  await trust(on, [on.authority, on.nextAuthority])
  const figures = await on.change({ replaces: CONTROLLERS }, () =>
    release.upgrade({
      image: imageValue(on.images.current),
      minReadySeconds: PAUSE_SECONDS,
      tls: { existingSecret: 'tls', caBundle: { configMap: 'trusted' } },
    }),
  )
  const pods = await release.pods()
  const pauses = pods.map(({ startedAtMs, readyAtMs }) => (readyAtMs - startedAtMs) / 1000)
  assert.ok(Math.min(...pauses) >= PAUSE_SECONDS, `the pods were ready after only ${pauses.join('/')} s`)
  for (const id of [0, 1])
    assert.ok(pods[id]!.createdAtMs >= pods[id + 1]!.readyAtMs, `pod ${id} was replaced during the pause`)
  return [...figures, `ready after ${pauses.join('/')} s`]
}

/** cert-manager replaces the Secret in the same way when its issuer changes. */
function rotateAuthority(on: Installation): Promise<string[]> {
  const { release, nextAuthority } = on
  return on.change({ replaces: [0] }, async () => {
    await on.issueCertificate(nextAuthority)
    for (const id of CONTROLLERS)
      await eventually(async () => {
        await using socket = connect({ host: release.hostOf(id), port: 9091, ca: nextAuthority.cert })
        await once(socket, 'secureConnect')
      })
    await trust(on, [nextAuthority])
    // A restart makes the nodes open new connections to each other.
    await release.delete(['pod/millrace-0'])
  })
}

function trust({ release }: Installation, authorities: readonly Authority[]): Promise<void> {
  const data = { 'ca.crt': authorities.map(({ cert }) => cert).join('\n') }
  return release.apply([{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'trusted' }, data }])
}

/** `kubectl rollout restart` runs no hook, and deletes pod 2 although pod 0 is down. */
async function restartWithPodDown(on: Installation): Promise<string[]> {
  const { release } = on
  let heldMs = 0
  const figures = await on.change({ replaces: CONTROLLERS }, async () => {
    const bringBack = await release.strand(0)
    await release.kubectl('rollout', 'restart', 'statefulset/millrace')
    const startMs = performance.now()
    // The pod says so once a minute.
    await eventually(async () =>
      assert.match(await release.kubectl('logs', 'millrace-2'), /keeps running.*keeps running/s),
    )
    assert.deepEqual((await on.traffic.takeTally()).errors, [])
    heldMs = performance.now() - startMs
    await bringBack()
    await release.kubectl('rollout', 'status', 'statefulset/millrace', PATIENTLY)
  })
  return [...figures, `pod 2 kept serving for ${Math.round(heldMs / 1000)} s`]
}

/** Pods 1 and 2 need each other, but must not wait for their whole grace period. */
async function stopAllPods({ release }: Installation): Promise<string[]> {
  await release.strand(0)
  await release.kubectl('scale', 'statefulset/millrace', '--replicas=0')
  await eventually(async () => assert.deepEqual(await release.pods(), []))
  return []
}
