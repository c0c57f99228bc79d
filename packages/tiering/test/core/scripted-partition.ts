/**
 * The partition that a state machine sees, as plain data. Broker 1 holds this replica. Each record has 10 bytes.
 *
 *   log 10..50 1@10 2@30 [FIELD=VALUE…]    the local log, and where its leader epochs begin
 *   head 0..40 [FIELD=VALUE…]              a new head, by default tiered and ending in epoch 1
 *   set log|head|image|replica|settings|partition|config|store|compaction FIELD=VALUE…    values are JSON
 *   wait MS
 */
import { DiskError, ObjectStoreError } from '@millrace/base'
import { NO_HEAD } from '../../src/core/partition-view.ts'

export const RECORD_BYTES = 10

export class ScriptedPartition {
  nowMs = 0
  store = { storeId: 'own', backedUpSinceMs: -1, backupKey: '' }
  shard = {
    nodeId: 1,
    config: { objectBytes: 100, uploadIntervalMs: 1000, readsBack: true },
    store: () => this.store,
  }
  partition = {
    topic: 'orders',
    log: {
      logStartOffset: 0,
      logEndOffset: 0,
      recoveryPoint: 0,
      leaderEpochs: [],
      failure: null,
      corruption: null,
      isTruncating: false,
      producers: [],
      oldestOpenTransaction: null,
      compaction: { compactedAt: -1, droppedTombstonesEnd: 0 },
      bytesFrom: (offset) => RECORD_BYTES * (this.partition.log.logEndOffset - offset),
    },
    replica: {
      role: 'stopped',
      leaderEpoch: 5,
      owedEndOffset: null,
      followersStartOffset: -1,
      droppedByLeader: null,
    },
    image: {
      leader: 1,
      leaderEpoch: 5,
      leaderRecoveryState: 0,
      replicas: [1, 2, 3],
      isr: [1, 2, 3],
      addingReplicas: [],
      removingReplicas: [],
    },
    settings: { isTiered: true, isCopyDisabled: false, acceptsLoss: false, minInsyncReplicas: 2 },
    isOnlyReplica: false,
    highWatermark: 0,
    lastStableOffset: 0,
  }

  /** @param script commands, separated by semicolons */
  constructor(script = '') {
    for (const command of script.split(';')) if (command.trim() !== '') this.change(command.trim().split(' '))
  }

  change([verb, ...words]) {
    const { partition } = this
    const { log, image } = partition
    if (verb === 'wait') return void (this.nowMs += Number(words[0]))
    if (verb === 'set') {
      const { config } = this.shard
      const parts = {
        ...partition,
        partition,
        config,
        store: this.store,
        head: image.head,
        compaction: log.compaction,
      }
      // The metadata is immutable, so whoever holds the old head keeps seeing it.
      if (words[0] === 'head') return void (image.head = { ...image.head, ...fieldsOf(words) })
      return void Object.assign(parts[words[0]], fieldsOf(words))
    }
    const [startOffset, endOffset] = words[0].split('..').map(Number)
    if (verb === 'head') {
      const number = (image.head?.number ?? 0) + 1
      const bytes = RECORD_BYTES * (endOffset - startOffset)
      const defaults = { number, manifestKey: `own/${number}`, bytes, leaderEpoch: 1, isTiered: true }
      return void (image.head = { ...NO_HEAD, ...defaults, startOffset, endOffset, ...fieldsOf(words) })
    }
    if (verb !== 'log') throw new Error(`unknown command: ${verb}`)
    const leaderEpochs = words
      .filter((word) => word.includes('@'))
      .map((word) => word.split('@').map(Number))
      .map(([epoch, at]) => ({ epoch, startOffset: at }))
    Object.assign(
      log,
      { logStartOffset: startOffset, logEndOffset: endOffset, leaderEpochs },
      fieldsOf(words),
    )
    partition.highWatermark = partition.lastStableOffset = endOffset
  }
}

export function fieldsOf(words) {
  const pairs = words.filter((word) => word.includes('=')).map((word) => word.split('='))
  return Object.fromEntries(pairs.map(([name, value]) => [name, JSON.parse(value)]))
}

/** @param failure `disk`, or a failure of the object store */
export function errorOf(failure) {
  return failure === 'disk'
    ? new DiskError('EIO', '/data/orders-0', 'write')
    : new ObjectStoreError(failure === 'archived' ? 'missing' : failure, `[${failure}]`, {
        isArchived: failure === 'archived',
      })
}

export function describeFields(fields) {
  return Object.entries(fields)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(' ')
}

/** A fetch response from a leader with this local log start offset. */
export function responseOf(words) {
  return { kind: 'records', logStartOffset: Number(words[0]), ...fieldsOf(words) }
}
