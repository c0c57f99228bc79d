import { expect, test } from 'vitest'
import { ReplicaAdmission } from '../../src/shard/replica-admission.ts'

const replica = (partition: number, topic = 'orders') => ({ topic, topicId: topic, partition })

/** Offers all replicas of one topic to a shard. */
function shardWith(count: number, heapBytes: number) {
  const due: (() => void)[] = []
  const errors: object[] = []
  const opened: number[] = []
  const topics = new Map([['orders', { partitions: Array.from({ length: count }) }]])
  const admission = new ReplicaAdmission({
    heapBytes,
    logger: { error: (fields) => errors.push(fields) },
    deadlines: { after: (_, onDue) => due.push(onDue) },
    image: () => ({ topics }),
  })
  const settle = (): void => {
    while (due.length > 0) due.shift()!()
  }
  for (let index = 0; index < count; index++) {
    if (admission.tryAdmit(replica(index))) opened.push(index)
    else admission.enqueue(replica(index), () => opened.push(index))
  }
  settle()
  return { admission, errors, opened, settle }
}

test('replicas beyond the limit wait, are reported once, and open in order as others leave', () => {
  const { admission, errors, opened, settle } = shardWith(600, 1000)
  expect(errors).toEqual([{ open: 500, offline: 100, topics: ['orders'] }])
  expect(admission.tryAdmit(replica(0, '__consumer_offsets'))).toBe(true)
  for (let index = 440; index <= 500; index++) admission.release(replica(index))
  expect(admission.tryAdmit(replica(0, 'newer'))).toBe(false)
  settle()
  expect(opened.slice(500)).toEqual(Array.from({ length: 60 }, (_, index) => 501 + index))
  expect(admission.tryAdmit(replica(560))).toBe(true)
})

test('a shard opens more replicas than a controller would assign, as long as they fit', () => {
  expect(shardWith(2000, 2 ** 26).errors).toEqual([])
  expect(shardWith(6000, 2 ** 26).opened.length).toBeLessThan(2000)
})

test("a full shard opens a coordinator's replica that it takes over from a dead shard", () => {
  const { admission, opened, settle } = shardWith(600, 1000)
  admission.enqueue(replica(7, '__consumer_offsets'), () => opened.push(-7))
  settle()
  expect(opened.slice(500)).toEqual([-7])
})
