/** A producer that the log doesn't know continues in the middle of its sequence, as after a topic was created again. */
import type { Endpoint } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { Append } from '../src/append.ts'
import { PartitionRig } from './partition-rig.ts'
import { batchOf } from './support/batches.ts'

const { NONE, NOT_ENOUGH_REPLICAS: RETRY, UNKNOWN_PRODUCER_ID } = ErrorCode
const LAST_SEQUENCE = 2 ** 31 - 1

interface Sender {
  readonly producerId?: number
  readonly producerEpoch?: number
  readonly from?: Endpoint | null
}

const newRig = (): PartitionRig => new PartitionRig({ 'flush.policy': 'os' })

/** Sends a pipeline with one batch for each sequence. The sequence is also the record's value. @returns the error codes */
function send(rig: PartitionRig, sequences: readonly number[], sender: Sender = {}): number[] {
  const { producerId = 4000, producerEpoch = 0, from = { host: 'client', port: 1 } } = sender
  const appends = sequences.map((baseSequence) => {
    const append = new Append(1, () => {}, from)
    rig.partition.append(batchOf([String(baseSequence)], { producerId, producerEpoch, baseSequence }), append)
    return append
  })
  rig.write()
  return appends.map(({ errorCode }) => errorCode)
}

describe('an unknown producer that resends in order', () => {
  it('is asked to retry, and then continues its sequence, with each batch stored once', () => {
    const rig = newRig()
    expect(send(rig, [7, 8, 9])).toEqual([RETRY, RETRY, RETRY])
    expect(send(rig, [7, 8, 9])).toEqual([NONE, NONE, NONE])
    expect(send(rig, [7, 10])).toEqual([NONE, NONE])
    expect(rig.values()).toEqual(['7', '8', '9', '10'])
  })

  it('continues with a single batch, however long it backs off', () => {
    const rig = newRig()
    send(rig, [7])
    rig.time.advance(600_000)
    expect(send(rig, [7])).toEqual([NONE])
  })

  it.each([0, 7])('does not overtake batch %i, which never reached the partition', (first) => {
    const rig = newRig()
    expect(send(rig, [first + 1, first + 2])).toEqual([RETRY, RETRY])
    send(rig, [first, first + 1, first + 2])
    expect(rig.values().map(Number)).toEqual([first, first + 1, first + 2])
  })

  it('does not overtake a resent batch that was refused before the sequence check', () => {
    const rig = newRig()
    send(rig, [7, 8])
    const damaged = batchOf(['7'], { producerId: 4000, producerEpoch: 0, baseSequence: 7 })
    damaged[damaged.length - 2]! ^= 1
    const append = new Append(1, () => {}, { host: 'client', port: 1 })
    rig.partition.append(damaged, append)
    expect([append.errorCode, ...send(rig, [8])]).toEqual([ErrorCode.CORRUPT_MESSAGE, RETRY])
    send(rig, [7, 8])
    expect(rig.values()).toEqual(['7', '8'])
  })

  it('does not overtake a resent batch that the disk had no room for', () => {
    const rig = newRig()
    send(rig, [7, 8])
    rig.disk.setCapacity(0)
    expect(send(rig, [7])).toEqual([ErrorCode.KAFKA_STORAGE_ERROR])
    rig.disk.setCapacity(null)
    expect(send(rig, [8])).toEqual([ErrorCode.KAFKA_STORAGE_ERROR])
    send(rig, [7, 8])
    expect(rig.values()).toEqual(['7', '8'])
  })

  it.each<[string, Sender]>([
    ['connection', { from: { host: 'client', port: 2 } }],
    ['host', { from: { host: 'other', port: 1 } }],
    ['epoch', { producerEpoch: 1 }],
    ['producer', { producerId: 4001 }],
  ])('has not resent a batch that comes from another %s', (_, sender) => {
    const rig = newRig()
    send(rig, [8])
    expect(send(rig, [8], sender)).toEqual([RETRY])
  })

  it('continues at a later batch if it has given up on the refused ones', () => {
    const rig = newRig()
    send(rig, [7, 8])
    expect([...send(rig, [20]), ...send(rig, [20])]).toEqual([RETRY, NONE])
  })

  it('keeps its order where the sequence wraps', () => {
    const rig = newRig()
    expect(send(rig, [LAST_SEQUENCE, 0, 1])).toEqual([RETRY, RETRY, RETRY])
    expect(send(rig, [LAST_SEQUENCE, 0, 1])).toEqual([NONE, NONE, NONE])
  })

  it('waits while too many others are remembered, until one continues or has been silent for long', () => {
    const rig = newRig()
    const twice = (producerId: number): number[] => send(rig, [7, 7], { producerId })
    for (let producerId = 0; producerId < 256; producerId++) send(rig, [7], { producerId })
    expect(twice(300)).toEqual([RETRY, RETRY])
    expect(send(rig, [7], { producerId: 5 })).toEqual([NONE])
    expect(twice(300)).toEqual([RETRY, NONE])
    send(rig, [7], { producerId: 301 })
    expect(twice(302)).toEqual([RETRY, RETRY])
    rig.time.advance(10_000)
    expect(twice(302)).toEqual([RETRY, NONE])
  })
})

it('any other unknown producer must begin at sequence 0, however often it tries', () => {
  expect(send(newRig(), [7, 7], { from: null })).toEqual([UNKNOWN_PRODUCER_ID, UNKNOWN_PRODUCER_ID])
})
