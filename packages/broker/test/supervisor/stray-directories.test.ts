import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nodeId, randomUuid } from '@millrace/base'
import { nodeEntropy, nodeEnv, silentLog } from '@millrace/base/node'
import { metadataRecord } from '@millrace/protocol'
import type { PartitionDirInfo } from '@millrace/storage'
import { expect, it, onTestFinished } from 'vitest'
import { StrayDirectories } from '../../src/supervisor/stray-directories.ts'
import { FaultyDisk } from '../support/faulty-disk.ts'
import { LocalMetadata, NODE } from '../support/local-metadata.ts'

function straysOf(path: string, disk = nodeEnv({ log: silentLog }).disk): StrayDirectories {
  const directory = { path, scheduleDirDeletion: (due: string) => rmSync(due, { recursive: true }) }
  return new StrayDirectories({
    env: { disk, log: silentLog },
    nodeId: NODE,
    directory,
    forgetPartition: async () => {},
  })
}

it('keeps and measures a topic that rolled-back metadata lacks, and deletes it only with its deletion', async () => {
  const path = mkdtempSync(join(tmpdir(), 'millrace-strays-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  const metadata = new LocalMetadata()
  const topic = 'x'.repeat(249)
  metadata.createTopic(topic)
  metadata.deleteTopic(topic)
  const rolledBack = metadata.image
  metadata.createTopic(topic)
  const topicId = metadata.image.topics.byName(topic)!.id
  const folders = [topicId, topicId, null].map((id, partition) => ({
    topic,
    partition,
    topicId: id,
    isUnclaimed: false,
  }))
  for (const { partition } of folders) {
    mkdirSync(join(path, `${topic}-${partition}`))
    writeFileSync(join(path, `${topic}-${partition}`, 'records'), '12345')
  }
  const strays = straysOf(path)
  await strays.setAside(folders, rolledBack)
  strays.sweep(rolledBack)
  expect(strays.usage).toEqual({ count: 3, bytes: 15 })

  metadata.deleteTopic(topic)
  strays.sweep(metadata.image)
  expect(strays.usage).toEqual({ count: 1, bytes: 5 })
  expect(readdirSync(path)).toEqual([expect.stringMatching(/\.0{32}-stray$/)])

  rmSync(join(path, readdirSync(path)[0]!), { recursive: true })
  strays.sweep(metadata.image)
  expect(strays.usage).toEqual({ count: 0, bytes: 0 })
})

it('tells which folders are known to be of the topic that they are named after, so that nobody reads them again', async () => {
  const metadata = new LocalMetadata()
  metadata.createTopic('kept')
  metadata.createTopic('unsaid')
  metadata.createTopic('other')
  metadata.createTopic('moved')
  const movedId = metadata.image.topics.byName('moved')!.id
  metadata.commit([
    metadataRecord('PartitionChangeRecord', { topicId: movedId, partitionId: 0, replicas: [nodeId(2)] }),
  ])
  const idOf = (name: string) => metadata.image.topics.byName(name)!.id
  const folders: PartitionDirInfo[] = [
    { topic: 'kept', partition: 0, topicId: idOf('kept'), isUnclaimed: false },
    { topic: 'kept', partition: 1, topicId: null, isUnclaimed: true },
    { topic: 'unsaid', partition: 0, topicId: null, isUnclaimed: false },
    { topic: 'renamed', partition: 0, topicId: idOf('other'), isUnclaimed: false },
    { topic: 'deleted', partition: 0, topicId: randomUuid(nodeEntropy), isUnclaimed: false },
    { topic: 'moved', partition: 0, topicId: movedId, isUnclaimed: false },
    { topic: 'Nobody', partition: 0, escapedName: '1@nobody-0', topicId: null, isUnclaimed: false },
  ]
  const renamed: string[] = []
  const disk = Object.create(new FaultyDisk().disk, {
    rename: { value: (from: string) => void renamed.push(from) },
  }) as FaultyDisk['disk']
  const claimed = await straysOf('/data', disk).setAside(folders, metadata.image)
  expect([...claimed]).toEqual(['kept-0'])
  expect(renamed).toEqual(['/data/kept-1', '/data/deleted-0', '/data/moved-0', '/data/1@nobody-0'])
})

it('sets folders aside whose names are as long as they may be', async () => {
  const path = mkdtempSync(join(tmpdir(), 'millrace-strays-'))
  const topicId = randomUuid(nodeEntropy)
  const topic = 'x'.repeat(249)
  const folders = [0, 1].map((partition): PartitionDirInfo => ({
    topic,
    partition,
    topicId,
    isUnclaimed: false,
  }))
  for (const { partition } of folders) mkdirSync(join(path, `${topic}-${partition}`))
  try {
    await straysOf(path).setAside(folders, new LocalMetadata().image)
    expect(readdirSync(path)).toEqual([expect.stringMatching(/-stray$/), expect.stringMatching(/-stray$/)])
  } finally {
    rmSync(path, { recursive: true })
  }
})
