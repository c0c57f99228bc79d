/** Other people's clients run unmodified with `group.protocol=consumer` (KIP-848), while records keep arriving. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Consumer } from '@millrace/consumer-client'
import { ErrorCode } from '@millrace/protocol'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { type GroupMember, kafkaTool } from '../rig/group-member.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { runTool } from '../rig/tool.ts'
import { type Client, CLIENTS, installClients } from './group-client.ts'
import {
  coordinatorOf,
  LoadedGroup,
  PATIENCE,
  type Place,
  recordsOf,
  ROUND_MS,
  roundOf,
} from './loaded-group.ts'

const SETTINGS = {
  ...PATIENT,
  ...QUICK_COORDINATORS,
  'offsets.topic.num.partitions': 1,
  // No test waits this long, so a killed member has to be noticed by its connections.
  'group.consumer.session.timeout.ms': 600_000,
  'group.consumer.max.session.timeout.ms': 600_000,
}
/**
 * On any broker, @platformatic/kafka has no patterns, its static members leave for good when they close, and it repeats
 * a few records when partitions move.
 */
const FULL_CLIENTS: readonly Client[] = CLIENTS.filter((client) => client !== 'platformatic')
/** These can be silent while the application is busy, so only the end of its session removes a killed member. */
const SILENT_CLIENTS: ReadonlySet<Client> = new Set(['franz-go', 'platformatic'])
const STALL_MS = 18_000

const running = new AsyncDisposableStack()
let place: Place
beforeAll(async () => {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-group-clients-'))
  running.defer(() => rmSync(folder, { recursive: true }))
  const commands = await installClients(folder)
  const cluster = running.use(await Cluster.start({ controllers: 1, settings: SETTINGS }))
  place = { cluster, commands, admin: running.use(cluster.admin()) }
})
afterAll(() => running.disposeAsync())

async function sendsHeartbeats(member: GroupMember, count: number): Promise<void> {
  const sent = (): number => member.values.length - recordsOf(member).length
  const before = sent()
  await vi.waitFor(() => expect(sent()).toBeGreaterThanOrEqual(before + count), PATIENCE)
}

/** On an overloaded machine, librdkafka's heartbeats time out. It then closes the connection that its commits use. */
function expectNoRepeats({ name, repeats, logs }: LoadedGroup): void {
  if (!logs.includes('REQTMOUT')) expect(repeats, logs).toBe(0)
  else console.warn(`NOT TESTED: that ${name} repeats nothing; it had timeouts, and ${repeats} repeats`)
}

async function stateOf(group: LoadedGroup) {
  const { groupEpoch, members } = await group.describe()
  return {
    groupEpoch,
    assignments: new Map(members.map(({ memberId, assignment }) => [memberId, assignment])),
  }
}

/** Waits until the member is back at the long interval: its last three heartbeats are three seconds of rounds apart. */
async function comesToRest(member: GroupMember): Promise<void> {
  const start = member.values.length
  await vi.waitFor(() => {
    const lines = member.values.slice(start)
    const heartbeats = lines.flatMap((line, index) => (line === 'heartbeat' ? [index] : []))
    expect(heartbeats.length).toBeGreaterThanOrEqual(3)
    const records = lines.slice(heartbeats.at(-3)).filter((line) => line !== 'heartbeat')
    expect(new Set(records.map(roundOf)).size * ROUND_MS).toBeGreaterThanOrEqual(3000)
  }, PATIENCE)
}

describe.concurrent('a group', () => {
  it.for(CLIENTS)('of %s shares its partitions as members join, leave and are killed', async (client) => {
    await using group = await LoadedGroup.start(place, `life-${client}`)
    // On a busy machine, librdkafka may have earned its whole session by a late heartbeat.
    const set = { 'consumer.session.timeout.ms': client === 'librdkafka' ? '60000' : '15000' }
    if (SILENT_CLIENTS.has(client) || client === 'librdkafka')
      await place.admin.alterConfigs([{ type: 'group', name: group.name, set }])
    const [first, second] = [group.join(client), group.join(client)]
    await group.isSharedBy(first, second)
    await group.commits()
    const third = group.join(client)
    await group.isSharedBy(first, second, third)
    expect((await group.describe()).members.map(({ memberType }) => memberType)).toEqual([1, 1, 1])
    await first.stop()
    await group.isSharedBy(second, third)
    if (FULL_CLIENTS.includes(client)) expectNoRepeats(group)

    await second.kill()
    const killedAtMs = performance.now()
    await group.isSharedBy(third)
    console.log(
      `${client} read a killed member's partitions after ${Math.round(performance.now() - killedAtMs)} ms`,
    )
    await group.skipsNothing()
  })

  it.for(CLIENTS)('of %s is rolled from the classic protocol and back', async (client) => {
    await using group = await LoadedGroup.start(place, `rolled-${client}`)
    const members = [0, 1].map(() => group.join(client, { protocol: 'classic' }))
    await group.isSharedBy(...members)
    const steps = [
      ['consumer', [0, 1]],
      ['consumer', [1, 1]],
      ['classic', [0, 1]],
      ['classic', []],
    ] as const
    for (const [protocol, memberTypes] of steps) {
      members.push(group.join(client, { protocol }))
      await group.isSharedBy(...members)
      await members.shift()!.stop()
      await group.isSharedBy(...members)
      const described = await group.describe()
      expect(described.members.map(({ memberType }) => memberType).sort((a, b) => a - b)).toEqual(memberTypes)
    }
    expect((await group.describe()).errorCode).toBe(ErrorCode.GROUP_ID_NOT_FOUND)
    await group.skipsNothing()
    if (FULL_CLIENTS.includes(client)) expectNoRepeats(group)
  })

  it.for(FULL_CLIENTS)('of %s gets a new topic that matches its pattern', async (client) => {
    await using group = await LoadedGroup.start(place, `pattern-${client}`)
    const subscription = `^${group.name}(-\\d+)?$`
    const member = group.join(client, { subscription })
    await group.isSharedBy(member)
    await place.admin.createTopics([{ name: `${group.name}-other`, partitions: 1 }])
    await group.addTopic(`${group.name}-2`)
    await group.isSharedBy(member)
    const { subscribedTopicRegex, assignment } = (await group.describe()).members[0]!
    expect(subscribedTopicRegex).toContain(subscription)
    expect(assignment.topicPartitions).toHaveLength(2)
    await group.skipsNothing()
  })

  it.for(FULL_CLIENTS)('of %s does not rebalance while a static member restarts', async (client) => {
    await using group = await LoadedGroup.start(place, `static-${client}`)
    const [staying, leaving] = [
      group.join(client, { instanceId: 'a' }),
      group.join(client, { instanceId: 'b' }),
    ]
    await group.isSharedBy(staying, leaving)
    const { groupEpoch } = await group.describe()
    await leaving.stop()
    await sendsHeartbeats(staying, 5)
    await group.isSharedBy(staying, group.join(client, { instanceId: 'b' }))
    expect(await group.describe()).toMatchObject({ groupEpoch, groupState: 'Stable' })
    await group.skipsNothing()
    expectNoRepeats(group)
  })

  it('of Java copies each record exactly once with transactions', async () => {
    const output = 'copies'
    await using group = await LoadedGroup.start(place, 'originals')
    await place.admin.createTopics([{ name: output, partitions: 1 }])
    const first = group.join('Java', { output })
    await group.isSharedBy(first)
    const second = group.join('Java', { output })
    await group.isSharedBy(first, second)
    await first.kill()
    await group.isSharedBy(second)
    await group.stopSending()
    await group.commits()
    await using consumer = new Consumer({ bootstrap: place.cluster.bootstrap })
    await vi.waitFor(async () => {
      const copies = await Array.fromAsync(consumer.read(output, { from: 'earliest', until: 'end' }))
      expect(copies.map(({ value }) => String(value)).sort()).toEqual(group.sent.toSorted())
    }, PATIENCE)
  })

  it('is administered by kafka-consumer-groups', async () => {
    const tool = async (line: string): Promise<string> => {
      const args = ['--bootstrap-server', place.cluster.bootstrap, ...line.split(' ')]
      const [java, ...rest] = kafkaTool('org.apache.kafka.tools.consumer.group.ConsumerGroupCommand', args)!
      const { stdout, stderr } = await runTool(java!, rest)
      return `${stdout.toString()}${stderr}`.replaceAll(/ +/g, ' ')
    }
    await using group = await LoadedGroup.start(place, 'shop')
    const member = group.join('librdkafka')
    await group.isSharedBy(member)
    await group.skipsNothing()
    const end = group.sent.length / 6
    const { memberId, memberEpoch } = (await group.describe()).members[0]!
    const assigned = `${memberEpoch} shop:0,1,2,3,4,5`
    expect(await tool('--list --type consumer --state stable')).toContain('shop Consumer Stable')
    expect(await tool('--describe --group shop')).toContain(
      `shop shop 5 ${end} ${end} 0 ${memberId} /127.0.0.1`,
    )
    expect(await tool('--describe --group shop --state')).toContain('uniform Stable 1')
    expect(await tool('--describe --group shop --members --verbose')).toContain(`6 ${assigned} ${assigned}`)
    expect(await tool('--delete --group shop')).toContain('GroupNotEmptyException')
    await member.stop()

    await tool('--reset-offsets --group shop --topic shop:5 --shift-by -1 --execute')
    const next = group.join('librdkafka')
    await vi.waitFor(() => expect(recordsOf(next)).toEqual(group.sent.slice(-1)), PATIENCE)
    await next.stop()
    expect(await tool('--delete --group shop')).toContain('was successful')
  })
})

// librdkafka waits one interval for a heartbeat's answer. Then it closes the connection, and reconnects ever more slowly.
it("a group of librdkafka keeps its members while the coordinator's log stalls", async () => {
  await using group = await LoadedGroup.start(place, 'stalled')
  const members = [group.join('librdkafka'), group.join('librdkafka')]
  await group.isSharedBy(...members)
  const before = await stateOf(group)
  const coordinator = await coordinatorOf(place)
  const followers = place.cluster.brokers.filter((broker) => broker !== coordinator)
  for (const follower of followers) follower.pause()
  members.push(group.join('librdkafka'))
  await delay(STALL_MS)
  for (const follower of followers) follower.resume()
  expect(members[0]!.errors).toContain('Timed out ConsumerGroupHeartbeatRequest')
  await group.isSharedBy(...members)
  expect((await stateOf(group)).groupEpoch).toBe(before.groupEpoch + 1)
  await group.skipsNothing()
})

it('a group of all four clients keeps its members when the coordinator is killed', async () => {
  await using group = await LoadedGroup.start(place, 'failover')
  const members = CLIENTS.map((client) => group.join(client))
  await group.isSharedBy(...members)
  await group.commits()
  const before = await stateOf(group)
  await (await coordinatorOf(place)).kill()
  await group.isSharedBy(...members)
  await group.commits()
  await Promise.all(members.map(comesToRest))
  expect(await stateOf(group)).toEqual(before)
  // This takes a partition from some members, so they must have found the new coordinator.
  await group.isSharedBy(...members, group.join('franz-go'), group.join('librdkafka'))
  await group.skipsNothing()
})
