/**
 * A cordoned broker keeps its replicas, and gets no new ones (KIP-1066). The cordon is a dynamic config of that broker,
 * so it needs no record of its own.
 */
import { type ConfigKeys, listKey, type NodeId } from '@millrace/base'
import { type BrokerImage, CORDON_KEY, isCordoned, type MetadataImage } from '@millrace/metadata'

export const cordonKeys = {
  [CORDON_KEY]: listKey({
    default: [],
    update: 'dynamic',
    text: 'With `*`, this broker gets no new replicas (KIP-1066). Set it for one broker at run time, as `millrace broker cordon` does. It has no effect in the configuration that a node starts with.',
    form: {
      matches: (elements) => elements.every((element) => element === '*'),
      reason: "a broker has one data directory, so write '*' instead of its path",
      text: '`*` or empty',
    },
  }),
} as const satisfies ConfigKeys

export function uncordonedBrokers(image: MetadataImage): BrokerImage[] {
  return [...image.brokers.values()].filter(({ id }) => !isCordoned(image, id))
}

/** Returns an error message that lists the cordoned brokers among `ids`, or null if none is cordoned. */
export function checkNotCordoned(image: MetadataImage, ids: readonly NodeId[]): string | null {
  const cordoned = ids.filter((id) => isCordoned(image, id))
  if (cordoned.length === 0) return null
  return (
    `A cordon (${CORDON_KEY}) keeps new replicas off broker(s) ${cordoned.join(', ')}. ` +
    `Lift it with \`millrace broker uncordon ${cordoned.join(',')}\`.`
  )
}
