/** Describing, altering and deleting the start offsets of share groups (KIP-932), and their lag (KIP-1226). */
import { AcknowledgeType } from '@millrace/protocol'
import { deliveryScenario, type ShareGroupTranscript, shareScenario } from '../share-group-transcript.ts'

const { ACCEPT, RELEASE } = AcknowledgeType

/** Leaves an empty group that has accepted the offsets 0, 1 and 4 of six, and has released the others. */
async function consumeSome(group: ShareGroupTranscript): Promise<void> {
  await group.append([3, 3])
  const a = await group.session('a')
  await a.acquire()
  await a.close([0, 5, ACCEPT, ACCEPT, RELEASE, RELEASE, ACCEPT, RELEASE])
  // Kafka keeps the share-partition in memory, even across a reset, until the group's last connection closes.
  a.connection[Symbol.dispose]()
  await group.unsubscribe()
}

async function consumeAgain(group: ShareGroupTranscript): Promise<void> {
  await group.subscribe('t')
  await (await group.session('b')).acquire()
}

export const shareOffsets = [
  deliveryScenario('they are described', async (group) => {
    await group.offsets(null)
    await consumeSome(group)
    await group.offsets(null)
    await group.offsets({ t: [0, 1] }, 0)
    await group.offsets({ t: [2], missing: [0] })
    await group.offsets({})
    await group.append([4])
    await group.offsets()
    await group.createTopic('u', 1)
    await group.offsets({ u: [0] })
  }),

  shareScenario('a group that does not exist', async (group) => {
    for (const groupId of [group.groupId, '']) {
      await group.offsets(null, 1, groupId)
      await group.offsets({ t: [0] }, 1, groupId)
      await group.deleteOffsets(['t'], groupId)
    }
    await group.alterOffsets({ t: [[0, 0]] }, '')
    await group.list()
  }),

  shareScenario('altering creates the group', async (group) => {
    await group.append([3, 3])
    await group.alterOffsets({ t: [[0, 4]] })
    await group.list()
    await group.showShareGroup()
    await group.offsets(null)
    await consumeAgain(group)
  }),

  deliveryScenario('a group with members is neither altered nor deleted', async (group) => {
    await group.alterOffsets({ t: [[0, 0]] })
    await group.deleteOffsets(['t'])
    await group.alterOffsets({})
    await group.deleteOffsets([])
  }),

  deliveryScenario('altering forgets acknowledgements and delivery counts', async (group) => {
    await consumeSome(group)
    await group.alterOffsets({ t: [[0, 1]] })
    await group.offsets()
    await consumeAgain(group)
  }),

  deliveryScenario('unknown topics and odd offsets are altered', async (group) => {
    await consumeSome(group)
    await group.alterOffsets({
      t: [
        [0, 3],
        [2, 0],
      ],
      missing: [[0, 0]],
    })
    await group.offsets()
    await group.alterOffsets({})
    await group.alterOffsets({ t: [] })
    for (const startOffset of [100, -1, -2]) {
      await group.alterOffsets({ t: [[0, startOffset]] })
      await group.offsets()
    }
  }),

  deliveryScenario('after deleting them, the group starts again', async (group) => {
    await consumeSome(group)
    await group.createTopic('u', 1)
    await group.deleteOffsets([])
    await group.deleteOffsets(['t', 'u', 'missing'])
    await group.offsets(null)
    await group.offsets()
    await group.deleteOffsets(['t'])
    await group.list()
    await consumeAgain(group)
  }),

  deliveryScenario('they are deleted with the group', async (group) => {
    await consumeSome(group)
    await group.delete()
    await group.offsets(null)
    await group.offsets()
    await consumeAgain(group)
  }),

  shareScenario('they are deleted with their topic', async (group) => {
    await group.createTopic('u', 1)
    await group.alterOffsets({ t: [[0, 0]], u: [[0, 0]] })
    await group.deleteTopic('u')
    await group.offsets(null)
    await group.createTopic('u', 1)
    await group.offsets({ u: [0] })
  }),
]
