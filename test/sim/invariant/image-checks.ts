/**
 * Invariants of the metadata: all replicas have the same image at the same offset, and no image contradicts itself or
 * the one before it.
 *
 * Records are fingerprinted once on each replica. Whole images are fingerprinted when a replica starts, at every
 * `DIGEST_EVERY`-th update, and at the end. The rules are checked once for each new highest offset.
 *
 * Owns: fingerprints by offset, the epochs of every partition. Must not know: how records are committed.
 */
import type { TopicPartition } from '@millrace/client'
import { NO_NODE, type NodeId } from '@millrace/base'
import type { MetadataImage, MetadataRecord, PartitionImage, TopicImage } from '@millrace/metadata'
import type { MetadataUpdate } from '@millrace/metadata-log'
import { chainRecords, digestImage } from './image-digest.ts'
import { earlyRemovals } from './reassignment-checks.ts'

export interface ImageChecksOptions {
  /** Called with all committed records, some of them more than once. */
  onCommitted(records: readonly MetadataRecord[]): void
  violate(invariant: string, details: string): void
  /** Whether a fault may have removed acknowledged records from a replica's disk, under a policy other than `commit`. */
  mayHaveLost(place: TopicPartition): boolean
}

/** The progress of one process through the metadata log. */
export interface ImageReader {
  readonly node: number
  endOffset: number
  image: MetadataImage
  /** Fingerprint of all records so far; null if unknown because it began with a snapshot. */
  chain: number | null
  updates: number
}

interface PartitionEpochs {
  readonly leaderEpoch: number
  readonly partitionEpoch: number
  readonly leader: NodeId
}

const DIGEST_EVERY = 64
const CHAIN_START = 0x2545f491

export class ImageChecks {
  readonly #options: ImageChecksOptions
  readonly #chains = new Map<number, number>([[0, CHAIN_START]])
  readonly #digests = new Map<number, { readonly digest: number; readonly node: number }>()
  readonly #epochs = new Map<string, PartitionEpochs>()
  #rulesEnd = 0
  /** The latest image that any replica has published. */
  #latest: MetadataImage | null = null
  /** Topics for which an operator has asked for an unclean election. */
  readonly #uncleanTopics = new Set<string>()

  constructor(options: ImageChecksOptions) {
    this.#options = options
  }

  get latest(): MetadataImage | null {
    return this.#latest
  }

  /** An operator is about to ask for an unclean election of the topic's partitions. */
  allowUncleanElection(topic: string): void {
    this.#uncleanTopics.add(topic)
  }

  /** Called when a replica starts, with the image from its disk. */
  onOpen(node: number, image: MetadataImage): ImageReader {
    const endOffset = image.position.lastOffset + 1
    if (endOffset > 0) this.#checkDigest(node, image)
    return { node, endOffset, image, chain: this.#chains.get(endOffset) ?? null, updates: 0 }
  }

  /** @param isWhole false if the update comes from a snapshot, so that `records` are not those of the log */
  onUpdate(reader: ImageReader, { image, records, endOffset }: MetadataUpdate, isWhole: boolean): void {
    const { node } = reader
    if (endOffset <= reader.endOffset) {
      this.#violate('commit-order', node, `publishes offset ${endOffset} after ${reader.endOffset}`)
    }
    reader.endOffset = endOffset
    reader.updates += 1
    const known = this.#chains.get(endOffset)
    if (isWhole && reader.chain !== null) {
      const chain = chainRecords(reader.chain, records)
      reader.chain = chain
      if (known === undefined) this.#chains.set(endOffset, chain)
      else if (known !== chain)
        this.#violate('same-records', node, `applied other records below ${endOffset}`)
    } else reader.chain = known ?? null
    if (isWhole) {
      for (const problem of earlyRemovals(reader.image, records)) this.#violate('reassignment', node, problem)
    }
    reader.image = image
    if (!isWhole || reader.updates % DIGEST_EVERY === 0) this.#checkDigest(node, image)
    if (endOffset > this.#rulesEnd) {
      this.#rulesEnd = endOffset
      this.#latest = image
      this.#options.onCommitted(records)
      this.#checkRules(node, image)
    }
  }

  /** Called at the end of a run. */
  checkDigest(node: number, image: MetadataImage): void {
    this.#checkDigest(node, image)
  }

  #checkDigest(node: number, image: MetadataImage): void {
    const endOffset = image.position.lastOffset + 1
    const digest = digestImage(image)
    const known = this.#digests.get(endOffset)
    if (known === undefined) this.#digests.set(endOffset, { digest, node })
    else if (known.digest !== digest) {
      this.#violate('same-image', node, `has another image at ${endOffset} than node ${known.node}`)
    }
  }

  #checkRules(node: number, image: MetadataImage): void {
    for (const topic of image.topics.values()) {
      for (const [index, partition] of topic.partitions.entries()) {
        this.#checkPartition(node, image, topic, index, partition)
      }
    }
  }

  #checkPartition(
    node: number,
    image: MetadataImage,
    topic: TopicImage,
    index: number,
    partition: PartitionImage,
  ): void {
    const { leader, isr, replicas, leaderEpoch, partitionEpoch, leaderRecoveryState } = partition
    const name = `${topic.name}-${index}`
    const wrong = (problem: string): void => this.#violate('partition', node, `${name}: ${problem}`)
    if (isr.some((id) => !replicas.includes(id))) wrong(`ISR ${isr.join()} is not among ${replicas.join()}`)
    if (new Set(isr).size !== isr.length) wrong(`ISR ${isr.join()} names one twice`)
    // If every replica is back and none has the committed records, the controller gives them up by itself.
    if (
      leaderRecoveryState !== 0 &&
      !isUncleanAllowed(image, topic.name) &&
      !this.#uncleanTopics.has(topic.name) &&
      !this.#options.mayHaveLost({ topic: topic.name, partition: index })
    )
      wrong(`leader ${leader} was elected uncleanly, and nobody has allowed that`)
    if (leader !== NO_NODE) {
      if (!isr.includes(leader)) wrong(`leader ${leader} is not in the ISR ${isr.join()}`)
      const broker = image.brokers.get(leader)
      if (broker === undefined) wrong(`leader ${leader} is not registered`)
      else if (broker.fenced) wrong(`leader ${leader} is fenced`)
    }
    const key = `${topic.id}-${index}`
    const before = this.#epochs.get(key)
    if (before?.leaderEpoch === leaderEpoch && before.partitionEpoch === partitionEpoch) {
      if (before.leader !== leader)
        wrong(`leader ${before.leader} became ${leader} within epoch ${leaderEpoch}`)
      return
    }
    if (before !== undefined && leaderEpoch < before.leaderEpoch) {
      wrong(`leader epoch fell from ${before.leaderEpoch} to ${leaderEpoch}`)
    }
    if (before !== undefined && partitionEpoch <= before.partitionEpoch) {
      wrong(`partition epoch went from ${before.partitionEpoch} to ${partitionEpoch}`)
    }
    if (before !== undefined && before.leader !== leader && leaderEpoch === before.leaderEpoch) {
      wrong(`leader ${before.leader} became ${leader} within epoch ${leaderEpoch}`)
    }
    this.#epochs.set(key, { leaderEpoch, partitionEpoch, leader })
  }

  #violate(invariant: string, node: number, details: string): void {
    this.#options.violate(invariant, `node ${node} ${details}`)
  }
}

function isUncleanAllowed({ configs }: MetadataImage, topic: string): boolean {
  return configs.forTopic(topic).get('unclean.leader.election.enable') === 'true'
}
