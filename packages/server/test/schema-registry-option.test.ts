import { expect, it } from 'vitest'
import { PATIENT } from '../../../test/rig/patient-settings.ts'
import { FORMATS, registerEachFormat, registryCall } from '../../../test/rig/registry-call.ts'
import { startCluster, startEmbeddedServer } from '../src/index.ts'

it('an embedded server serves the registry over HTTP only on request', async () => {
  await using plain = await startEmbeddedServer()
  expect(plain.schemaRegistryUrl).toBeNull()
  await using server = await startEmbeddedServer({ schemaRegistry: true })
  expect(await registerEachFormat(server.schemaRegistryUrl)).toEqual(FORMATS)
})

it("a cluster's registry keeps its URL over a restart", async () => {
  await using cluster = await startCluster({
    controllers: 1,
    brokers: 2,
    schemaRegistry: true,
    settings: PATIENT,
  })
  const url = cluster.schemaRegistryUrl
  expect(cluster.nodes.map(({ server }) => server!.schemaRegistryUrl)).toEqual([
    null,
    url,
    expect.any(String),
  ])
  await cluster.stop(1)
  await expect(registryCall(`${cluster.schemaRegistryUrl}/subjects`)).rejects.toThrow('ECONNREFUSED')
  await cluster.restart(1)
  expect(await registerEachFormat(url)).toEqual(FORMATS)
})
