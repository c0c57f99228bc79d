/** Validates changes of a topic's `remote.storage.enable`, by Kafka's rules. */
import {
  brokerConfigSources,
  type ConfigEntries,
  resolveTopicConfig,
  SCHEMAS_TOPIC,
  topicConfigTable,
} from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { type DecisionContext, type Rejection, createRejection } from './decision.ts'

const TIERING_KEY = 'remote.storage.enable'
const SYSTEM_KEY = 'remote.log.storage.system.enable'

export function validateTieringConfig(
  topic: string,
  before: ConfigEntries,
  after: ConfigEntries,
  context: Pick<DecisionContext, 'image' | 'config'>,
): Rejection | null {
  const reason =
    before.has(TIERING_KEY) || after.has(TIERING_KEY)
      ? findTieringViolation(topic, before, after, context)
      : null
  return reason === null ? null : createRejection(ErrorCode.INVALID_CONFIG, reason)
}

function findTieringViolation(
  topic: string,
  before: ConfigEntries,
  after: ConfigEntries,
  { image, config }: Pick<DecisionContext, 'image' | 'config'>,
): string | null {
  const wasTiered = topicConfigTable.resolve(before)[TIERING_KEY]
  const values = resolveTopicConfig(after, brokerConfigSources(image, config.nodeId, config.staticEntries))
  if (!values[TIERING_KEY]) {
    if (!wasTiered || values['remote.log.delete.on.disable']) return null
    return (
      `Turning ${TIERING_KEY} off deletes the records that are only in object storage. Set remote.log.delete.on.disable=true ` +
      'to do that, or remote.log.copy.disable=true to stop the uploads and keep those records.'
    )
  }
  if (values['cleanup.policy'].includes('compact') || topic === SCHEMAS_TOPIC)
    return `A compacted topic can't have ${TIERING_KEY}. Backups include it all the same.`
  if (wasTiered) return null
  // Check the static config too: when the first topic is created, the remote store may not be in the metadata yet.
  const isAllowed =
    image.remoteStore?.allowsTiering === true || /^true$/i.test(config.staticEntries.get(SYSTEM_KEY) ?? '')
  if (isAllowed) return null
  return `${TIERING_KEY} needs object storage: set remote.storage.url and ${SYSTEM_KEY}=true on all brokers.`
}
