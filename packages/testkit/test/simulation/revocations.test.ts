import { Admin, Cluster, ConnectionError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { ControllerRoute } from '../../../broker/src/controller/controller-route.ts'
import { type Simulation, simulate } from '../../src/index.ts'

const config = {
  'allow.insecure': true,
  'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
  'sasl.node.username': 'node',
  'sasl.node.password': 'of-node',
  'initial.user.name': 'root',
  'initial.user.password': 'old',
  'authorizer.class.name': 'StandardAuthorizer',
  'super.users': 'User:root',
}
const ACL = { principal: 'User:ann', operation: 'read', resourceType: 'topic', resourceName: 'a' } as const
const REJECTED = { name: 'AuthenticationError' }

function adminOf(
  sim: Simulation,
  password: string,
  mechanism: 'scram-sha-256' | 'scram-sha-512' = 'scram-sha-256',
): Admin {
  return new Admin({ bootstrap: sim.bootstrap, sasl: { mechanism, username: 'root', password } })
}

const user = (name: string, password: string) => [{ name, password, iterations: 4096 }]

const clusterOf = ({ bootstrap }: Pick<Simulation, 'bootstrap'>): Cluster =>
  new Cluster({
    bootstrap,
    wire: 'kafka',
    sasl: { mechanism: 'scram-sha-256', username: 'root', password: 'old' },
  })

afterEach(() => void vi.restoreAllMocks())

it('a revocation fails while a broker is cut off, and succeeds once it is back or has ended', () =>
  simulate({ seed: 1, brokers: 2, controllers: 1, config }, async (sim) => {
    const id = 2
    await using admin = adminOf(sim, 'old')
    await admin.setScramUsers(user('ann', 'old'))
    sim.cutOff(id)
    await sim.sleep(10_000)
    await admin.createAcls([ACL])
    const absent = new RegExp(`stored, but node ${id} may not enforce it yet.*Reconnect it`)
    await expect(admin.deleteAcls([ACL])).rejects.toThrow(absent)
    await expect(admin.createAcls([{ ...ACL, permission: 'deny' }])).rejects.toThrow(absent)
    await expect(admin.setScramUsers(user('ann', 'new'))).rejects.toThrow(absent)
    await expect(admin.deleteScramUsers(['ann'])).rejects.toThrow(absent)
    await expect(admin.deleteScramUsers(['ann'])).rejects.toThrow(absent)
    expect(await admin.describeScramUsers(null)).toMatchObject([{ name: 'root' }])
    sim.heal(id)
    await sim.sleep(10_000)
    await admin.createAcls([{ ...ACL, permission: 'deny' }])
    await sim.kill(id)
    expect(await admin.deleteAcls([{ principal: ACL.principal }])).toHaveLength(1)
  }))

it('a new controller waits for an absent broker only if a revocation has not succeeded', () =>
  simulate({ seed: 1, brokers: 2, controllers: 1, config }, async (sim) => {
    await using admin = adminOf(sim, 'old')
    await admin.createAcls([ACL, { ...ACL, permission: 'deny' }])
    sim.cutOff(2)
    await sim.sleep(5000)
    const repeatAfterRestart = async () => {
      await sim.restart(101)
      return await admin.deleteAcls([{ principal: 'User:nobody' }])
    }
    expect(await repeatAfterRestart()).toEqual([])
    await expect(admin.deleteAcls([ACL])).rejects.toThrow('node 2')
    await expect(repeatAfterRestart()).rejects.toThrow('node 2')
  }))

it.each([101, 102, 103])(
  'a revocation succeeds while controller %i is paused, and that serves no old rights',
  (id) =>
    simulate({ seed: 1, controllers: 3, config }, async (sim) => {
      await using admin = adminOf(sim, 'old')
      const { voters } = await admin.describeQuorum()
      const [endpoint] = voters.find((voter) => voter.id === id).endpoints
      const direct = clusterOf(sim)
      const listUsers = () => direct.request(endpoint, 'DescribeUserScramCredentials', { users: null })
      await sim.sleep(2000)
      expect((await listUsers()).results).toHaveLength(1)
      const paused = sim.pause(id, 25_000)
      await admin.deleteScramUsers(['root'], { mechanisms: ['scram-sha-512'] })
      await admin.setScramUsers([{ ...user('root', 'new')[0], mechanisms: ['scram-sha-256'] }])
      const late = listUsers().then(
        ({ results }) => results,
        () => [],
      )
      await paused
      expect(await late).toEqual([])
    }),
)

describe('a delayed change does not undo a later one:', () => {
  const DENIAL = { ...ACL, permission: 'deny' } as const
  const quota = (rate: number | null) => [{ entity: { user: 'ann' }, quotas: { producer_byte_rate: rate } }]
  const stateOf = (admin: Admin) =>
    Promise.all([admin.describeAcls(), admin.describeScramUsers(null), admin.describeClientQuotas()])

  it.each<[string, (admin: Admin) => Promise<unknown>, (admin: Admin) => Promise<unknown>]>([
    ['an ACL', (admin) => admin.createAcls([ACL]), (admin) => admin.deleteAcls([{}])],
    ['the deletion of a denial', (admin) => admin.deleteAcls([{}]), (admin) => admin.createAcls([DENIAL])],
    ['a user', (admin) => admin.setScramUsers(user('ann', 'a')), (admin) => admin.deleteScramUsers(['ann'])],
    [
      'a password',
      (admin) => admin.setScramUsers(user('ann', 'a')),
      (admin) => admin.setScramUsers([{ name: 'ann', password: 'b', iterations: 4097 }]),
    ],
    [
      'a quota',
      (admin) => admin.alterClientQuotas(quota(9000)),
      (admin) => admin.alterClientQuotas(quota(1)),
    ],
  ])('%s, from our client to a broker', (_, change, undo) =>
    simulate({ seed: 1, config }, async (sim) => {
      await using admin = adminOf(sim, 'old')
      const { requestController } = Cluster.prototype
      let delayed
      vi.spyOn(Cluster.prototype, 'requestController').mockImplementation(function (...call) {
        if (call[0] === 'ApiVersions' || delayed) return requestController.apply(this, call)
        delayed = call
        throw new ConnectionError('timed out')
      })
      await change(admin)
      await undo(admin)
      const state = await stateOf(admin)
      const response = await clusterOf(sim).requestAny(delayed[0], delayed[1])
      expect(await stateOf(admin)).toEqual(state)
      expect(JSON.stringify(response)).toContain('Send it again')
    }),
  )

  it('a quota that was never stored, after its removal', () =>
    simulate({ seed: 1, config }, async (sim) => {
      await using admin = adminOf(sim, 'old')
      const other = clusterOf(sim)
      const { finalizedFeaturesEpoch: knownOffset } = await other.requestAny('ApiVersions', {})
      await admin.alterClientQuotas(quota(null))
      const entity = [{ entityType: 'user', entityName: 'ann' }]
      const entries = [{ entity, ops: [{ key: 'producer_byte_rate', value: 9000, remove: false }] }]
      const response = await other.requestAny('AlterClientQuotas', { entries, knownOffset })
      expect(JSON.stringify(response)).toContain('Send it again')
      expect(await admin.describeClientQuotas()).toEqual([])
    }))

  it.each([false, true])(
    "another client's ACL that was never stored, to the controller; restart: %s",
    (restarts) =>
      simulate({ seed: 1, controllers: 1, config }, async (sim) => {
        await using admin = adminOf(sim, 'old')
        const acl = { resourceType: 2, resourceName: 'a', principal: 'User:ann', host: '*' }
        const creations = [{ ...acl, operation: 3, permissionType: 3 }]
        const other = clusterOf(sim)
        const create = async () => (await other.requestAny('CreateAcls', { creations })).results[0].errorCode
        const { request } = ControllerRoute.prototype
        const network = Promise.withResolvers<void>()
        const spy = vi.spyOn(ControllerRoute.prototype, 'request').mockImplementation(async function (
          ...call
        ) {
          if (call[0] === 'CreateAcls') await network.promise
          return request.apply(this, call)
        })
        const delayed = create()
        await sim.waitFor(() => spy.mock.calls.some(([api]) => api === 'CreateAcls'))
        expect(await admin.deleteAcls([ACL])).toEqual([])
        if (restarts) await sim.restart(101)
        network.resolve()
        expect([await delayed, await admin.describeAcls()]).toEqual([ErrorCode.REQUEST_TIMED_OUT, []])
        for (let round = 0; round < 2; round++) {
          expect(await create()).toBe(ErrorCode.NONE)
          expect(await admin.deleteAcls([ACL])).toHaveLength(1)
        }
      }),
  )
})

it('a new password closes the connections that used the old one, except the one that has set it', () =>
  simulate({ seed: 1, brokers: 2, config }, async (sim) => {
    await using own = adminOf(sim, 'old')
    await using other = adminOf(sim, 'old')
    await Promise.all([own.listGroups(), other.listGroups()])
    await own.setScramUsers(user('root', 'new'))
    await own.describeScramUsers(null)
    await expect(other.describeScramUsers(null)).rejects.toMatchObject(REJECTED)
    await using stale = adminOf(sim, 'old', 'scram-sha-512')
    await expect(stale.listTopics()).rejects.toMatchObject(REJECTED)
    await using renewed = adminOf(sim, 'new', 'scram-sha-512')
    await renewed.listTopics()
  }))
