/** `[timer-on-time]` for the upload interval: with one shard, and with seven. */
import type { ScriptedScenario } from './scripted-cluster.ts'
import { SHARD_LAYOUTS } from './shard-layouts.ts'
import { BUCKET, WatchedBucket } from './watched-bucket.ts'

const INTERVAL_MS = 12_000
const SLACK_MS = 1500
const RARE_UPLOADS = { ...BUCKET, isBackedUp: false, uploadIntervalMs: INTERVAL_MS, deleteDelayMs: 60_000 }
const TOPICS = ['a', 'b', 'c']

export const uploadTimerScenarios: readonly ScriptedScenario[] = SHARD_LAYOUTS.map(
  ({ id, when, shards }) => ({
    id: `timers-upload-${id}`,
    title: `records are uploaded after the upload interval ${when}`,
    shape: { controllers: 1, brokers: 1, shards: [shards], tiering: RARE_UPLOADS },
    script(cluster) {
      using rig = new WatchedBucket(cluster, RARE_UPLOADS)
      const { world, client } = rig
      for (const topic of TOPICS) client.createTopic(topic, 1, 1, { 'remote.storage.enable': 'true' })
      for (const topic of TOPICS) client.produce(topic, ['record'])
      const countUploaded = (): number =>
        TOPICS.filter((topic) => (rig.head(topic)?.endOffset ?? 0) > 0).length
      world.runFor(INTERVAL_MS - SLACK_MS)
      if (countUploaded() > 0) cluster.checks.violate('timer-on-time', 'an upload came early')
      world.runFor(2 * SLACK_MS)
      if (countUploaded() < TOPICS.length) cluster.checks.violate('timer-on-time', 'an upload is late')
    },
  }),
)
