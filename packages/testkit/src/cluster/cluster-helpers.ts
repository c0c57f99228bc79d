import type { TopicRef } from '@millrace/client'
import type { AdvanceOptions, NewTestTopic, ReadTopic, ReadyOptions, WaitOptions } from './cluster-view.ts'
import type { TestRecord } from './test-record.ts'

/** The test helpers that both real and simulated clusters provide. */
export interface ClusterHelpers {
  /** Where clients connect: `host:port,host:port`. */
  readonly bootstrap: string
  /** The brokers' node ids. */
  readonly brokers: readonly number[]
  /** The controllers' node ids; empty if a single broker is its own controller. */
  readonly controllers: readonly number[]
  /** Resolves when every broker knows the topic. @throws BrokerError TOPIC_ALREADY_EXISTS, … */
  createTopic(topic: TopicRef, options?: NewTestTopic): Promise<void>
  /**
   * All records of a topic, by partition and offset: keys and values as text, or as a typed topic decodes them.
   * @throws Error when there is no such topic
   */
  records(topic: string): Promise<TestRecord[]>
  records<Key, Value>(topic: ReadTopic<Key, Value>): Promise<TestRecord<Key, Value>[]>
  /**
   * Like `records`, but waits until the topic has at least `count` records. The topic need not exist yet.
   * @throws TimeoutError that describes what the topic held
   */
  waitForRecords<Key = string | null, Value = string | null>(
    topic: string | ReadTopic<Key, Value>,
    count: number,
    options?: WaitOptions,
  ): Promise<TestRecord<Key, Value>[]>
  /**
   * Resolves when the consumer group is stable and its members have their partitions.
   * @throws TimeoutError that says what is missing
   */
  consumerReady(group: string, options?: ReadyOptions): Promise<void>
  /**
   * Makes this process's pipelines, transforms, aggregates and joins treat their input as complete up to an event time. Resolves when
   * they have processed all records, and committed the buffered records, windows and timers up to that time, whatever their grace periods.
   * @throws TimeoutError that says which run is missing what
   */
  advanceEventTime(options?: AdvanceOptions): Promise<void>
}
