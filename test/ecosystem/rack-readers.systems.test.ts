/**
 * Clients read from the follower in their rack (KIP-392), and neither stall, skip nor repeat when it fails. Broker 1 leads,
 * and each client has its own topic. A client that stays with a failed follower does so for five minutes.
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Producer } from '@millrace/producer-client'
import kafkajs from 'kafkajs'
import { expect, it, onTestFinished } from 'vitest'
import { installedMain } from '../rig/installed-main.ts'
import { SHORT_RUN_JVM } from '../rig/java.ts'
import { FOLLOWER_BYTES_OUT, startRackCluster } from '../rig/rack-cluster.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { findKcat } from '../rig/tool.ts'
import { kafkaClassPath } from './java-program.ts'

const RACK = 'rack-2'
const TOPICS = ['kcat', 'java', 'kafkajs', 'millrace']
const PATIENCE = { timeout: WAIT_MS, interval: 500 }
const SETTINGS = {
  shards: 2,
  'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
  'broker.session.timeout.ms': 6000,
  'offsets.topic.num.partitions': 1,
}

function linesOf(program: string, args: readonly string[]): string[] {
  const lines: string[] = []
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'ignore'] })
  createInterface(child.stdout).on('line', (line) => lines.push(line))
  onTestFinished(() => void child.kill('SIGKILL'))
  return lines
}

async function readWithKafkajs(bootstrap: string): Promise<{ values: string[] } & AsyncDisposable> {
  const values: string[] = []
  const kafka = new kafkajs.Kafka({
    brokers: [bootstrap],
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 30_000,
  })
  const consumer = kafka.consumer({ groupId: 'kafkajs', rackId: RACK, maxWaitTimeInMs: 500 })
  await consumer.subscribe({ topic: 'kafkajs', fromBeginning: true })
  await consumer.run({
    eachMessage: ({ message }) => Promise.resolve(void values.push(String(message.value))),
  })
  return { values, [Symbol.asyncDispose]: () => consumer.disconnect() }
}

it('clients leave a follower that is moved, cut off or killed, and return to it', async ({ skip }) => {
  const [kcat, classPath] = [findKcat(), kafkaClassPath(['kafka-clients'])]
  if (kcat === null || classPath === null) return skip('kcat, Java or Maven is not installed')
  await using racks = await startRackCluster({ proxied: true, settings: SETTINGS })
  const { cluster } = racks
  const bootstrap = `127.0.0.1:${cluster.node(1).publicPort}`
  await using admin = cluster.admin()
  await using producer = new Producer({ bootstrap })
  await admin.createTopics(TOPICS.map((name) => ({ name, assignments: [[1, 2, 3]] })))
  // A failover of its coordinator could make kafkajs repeat records.
  await admin.listGroupOffsets('kafkajs')
  await admin.alterPartitionReassignments([{ topic: '__consumer_offsets', partition: 0, replicas: [1, 3] }])
  await using member = await readWithKafkajs(bootstrap)
  const source = join(import.meta.dirname, 'RackConsumer.java')
  const read = {
    kcat: linesOf(kcat, ['-CuE', '-b', bootstrap, '-t', 'kcat', '-X', `client.rack=${RACK}`]),
    java: linesOf('java', [...SHORT_RUN_JVM, '-cp', classPath, source, bootstrap, 'java', RACK]),
    kafkajs: member.values,
    millrace: linesOf(process.execPath, [
      installedMain(),
      'consume',
      'millrace',
      '--bootstrap',
      bootstrap,
      '--rack',
      RACK,
    ]),
  }
  const sent: string[] = []
  const send = async (step: string): Promise<void> => {
    const value = `${sent.length} ${step}`
    sent.push(value)
    await Promise.all(TOPICS.map((topic) => producer.send(topic, { value })))
  }
  const expectRead = async (step: string): Promise<void> => {
    await send(step)
    await expect.poll(() => read, PATIENCE).toEqual(Object.fromEntries(TOPICS.map((topic) => [topic, sent])))
  }
  const served = () => Promise.all(TOPICS.map((topic) => racks.counter(2, FOLLOWER_BYTES_OUT, topic)))
  const expectAtFollower = async (topics = TOPICS): Promise<void> => {
    const before = await served()
    const elsewhere = async (): Promise<string[]> => {
      await send('near')
      const now = await served()
      return TOPICS.filter((topic, i) => topics.includes(topic) && now[i] === before[i])
    }
    await expect.poll(elsewhere, PATIENCE).toEqual([])
  }
  const moveTo = async (replicas: number[]): Promise<void> => {
    await admin.alterPartitionReassignments(TOPICS.map((topic) => ({ topic, partition: 0, replicas })))
    await expect.poll(() => admin.listPartitionReassignments(), PATIENCE).toEqual([])
  }

  await expectRead('first')
  await expectAtFollower()
  await moveTo([1, 3])
  await expectRead('moved')
  await moveTo([1, 2, 3])
  await expectAtFollower()
  cluster.isolate(cluster.node(2))
  await expectRead('cut off')
  cluster.heal()
  // kafkajs may stall when it is sent to a broker that has just come back, so it is not judged from here on.
  await expectAtFollower(['kcat', 'java', 'millrace'])
  await cluster.node(2).kill()
  await send('killed')
  await expect.poll(() => [read.java, read.millrace], PATIENCE).toEqual([sent, sent])
  // kcat waits for a dead follower, which is why it needs the selector to be set.
  await cluster.startAll()
  await send('restarted')
  await expect.poll(() => [read.kcat, read.java, read.millrace], PATIENCE).toEqual([sent, sent, sent])
})
