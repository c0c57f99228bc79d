import { MetadataDelta, MetadataImage } from '@millrace/metadata'
import { metadataRecord } from '@millrace/protocol'
import { checkpointName } from '@millrace/tiering'
import { idOf, storeOf, TOPIC, Uploads as PartitionUploads } from '../../tiering/test/rig.ts'
import { writeCheckpoint } from '../src/store/checkpoint.ts'

export { flip, idOf, STORE, storeOf, TOPIC } from '../../tiering/test/rig.ts'

/** One partition's uploads, and the checkpoints of a cluster that has only that partition. */
export class Uploads extends PartitionUploads {
  /** @param head null if the topic is deleted */
  async checkpoint(number, { head = this.head, isBackup = true, goneTopics = [], store = {} } = {}) {
    const ids = { topicId: TOPIC, partitionId: 0 }
    const state = { replicas: [1], isr: [1], removingReplicas: [], addingReplicas: [], directories: [] }
    const topic = [
      metadataRecord('TopicRecord', { name: 'orders', topicId: TOPIC }),
      metadataRecord('PartitionRecord', { ...ids, ...state, leader: 1, leaderEpoch: 0, partitionEpoch: 0 }),
      metadataRecord('RemoteLogRecord', { ...ids, head }),
    ]
    const records = [
      ...(head === null ? [] : topic),
      metadataRecord('RemoteStoreRecord', { store: storeOf(store) }),
    ]
    const empty = MetadataImage.empty('')
    const image = new MetadataDelta(empty).replayAll(records).apply(empty.position)
    const name = checkpointName({
      storeId: this.storeId,
      number,
      atMs: 1000 * number - 900,
      writtenAtMs: 1000 * number,
      cutId: idOf('c'),
      isBackup,
    })
    await writeCheckpoint(this.store, { name, image, goneTopics })
    return { name, image }
  }
}
