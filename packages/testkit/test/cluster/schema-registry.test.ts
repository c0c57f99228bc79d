import { expect, it } from 'vitest'
import { FORMATS, registerEachFormat, registryCall } from '../../../../test/rig/registry-call.ts'
import { startCluster } from '../../src/index.ts'

it('the registry is dead while its broker is killed, and comes back at the same URL', async () => {
  await using cluster = await startCluster({ schemaRegistry: true })
  const url = cluster.schemaRegistryUrl
  await registerEachFormat(url)
  await cluster.kill(1)
  await expect(registryCall(`${url}/subjects`)).rejects.toThrow('ECONNREFUSED')
  // The second restart stops a running node.
  for (let restarts = 0; restarts < 2; restarts++) {
    await cluster.restart(1)
    expect(await registryCall(`${url}/subjects`)).toEqual(FORMATS)
  }
})

it('a broker that is cut off answers only when it is healed', async () => {
  await using cluster = await startCluster({ brokers: 2, schemaRegistry: true })
  const [first, second] = cluster.schemaRegistryUrls.map((url) => () => registryCall(`${url}/schemas/types`))
  await first()
  cluster.cutOff(1)
  const held = first()
  expect(
    await Promise.race([
      held,
      second()
        .then(second)
        .then(() => 'still held'),
    ]),
  ).toBe('still held')
  cluster.heal(1)
  expect(await held).toHaveLength(3)
})

it('a secured cluster serves a large schema with TLS, and only after a login', async () => {
  await using cluster = await startCluster({ secure: true, schemaRegistry: true })
  const { tls, sasl } = cluster.admin
  const access = { ca: tls.ca, auth: `${sasl.username}:${sasl.password}` }
  const url = `${cluster.schemaRegistryUrl}/subjects/large/versions`
  expect(url).toMatch(/^https:/)
  const schema = { type: 'record', name: 'Large', doc: 'tea '.repeat(100_000), fields: [] }
  await registryCall(url, access, { schema: JSON.stringify(schema) })
  expect(await registryCall(`${url}/1/schema`, access)).toEqual(schema)
  await expect(registryCall(url, { ca: tls.ca })).rejects.toThrow('401')
})

it('without the option, asking for the URL names it', async () => {
  await using cluster = await startCluster()
  expect(() => cluster.schemaRegistryUrl).toThrow('schemaRegistry: true')
})
