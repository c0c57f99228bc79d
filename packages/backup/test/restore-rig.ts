import { MetadataDelta, MetadataImage } from '@millrace/metadata'
import { metadataRecord } from '@millrace/protocol'
import { checkpointName } from '@millrace/tiering'
import { writeCheckpoint } from '../src/store/checkpoint.ts'
import { idOf, STORE, storeOf, Uploads } from './rig.ts'

export const newStore = () => new Uploads().store

/**
 * Writes a backup without objects.
 * @param topics for each name, its bytes or some fields of its head. A topic's id is made of its name's first letter.
 */
export async function backUp(store, number, options = {}) {
  const { storeId = STORE, atMs = 1000 * number, topics = { a: 10 }, stale, retention, ...fields } = options
  const state = { replicas: [1], isr: [1], removingReplicas: [], addingReplicas: [], directories: [] }
  const records = Object.entries(topics).flatMap(([name, given]) => {
    const ids = { topicId: idOf(name[0]), partitionId: 0 }
    const own = typeof given === 'number' ? { bytes: given } : given
    const head = { ...new Uploads().head, isTiered: false, isRestored: false, ...own }
    return [
      metadataRecord('TopicRecord', { name, topicId: ids.topicId }),
      metadataRecord('PartitionRecord', { ...ids, ...state, leader: 1, leaderEpoch: 0, partitionEpoch: 0 }),
      metadataRecord('RemoteLogRecord', { ...ids, head }),
    ]
  })
  records.push(metadataRecord('RemoteStoreRecord', { store: storeOf({ storeId, ...fields }) }))
  const empty = MetadataImage.empty('')
  const image = new MetadataDelta(empty).replayAll(records).apply(empty.position)
  const parts = { storeId, number, atMs, writtenAtMs: atMs + 1, cutId: idOf('c') }
  const name = checkpointName({ ...parts, isBackup: true, isPartial: stale !== undefined })
  const backup = { name, image, goneTopics: [], stale, retention }
  await writeCheckpoint(store, backup)
  return backup
}
