import { Admin } from '@millrace/client'
import { expect, it } from 'vitest'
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

it.each([
  ['broker', 2],
  ['controller', 103],
])('a revocation fails while a %s is cut off, and succeeds once it is back or has ended', (_, id) =>
  simulate({ seed: 1, brokers: 2, controllers: 3, config }, async (sim) => {
    await using admin = adminOf(sim, 'old')
    await admin.setScramUsers(user('ann', 'old'))
    sim.cutOff(id)
    await sim.sleep(10_000)
    // A change that the client sent to the absent broker would arrive when that is back.
    await admin.describeAcls()
    await admin.createAcls([ACL])
    const absent = new RegExp(`stored, but node ${id} may not enforce it yet.*Reconnect it.*repeated command`)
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
  }),
)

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
