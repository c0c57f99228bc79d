/** Applications describe a consumer with interfaces of their own, for dependency injection. */
import type { Consumer, GroupReader, Message, Position } from '@millrace/consumer-client'
import type { Reader, ReadOptions, Run, Topic } from '@millrace/consumer-client'
import { expectTypeOf, it } from 'vitest'

type Bytes = Buffer | null
type RawMessage = Message<Bytes, Bytes>
interface Order {
  price: number
}

declare const consumer: Consumer

it('a consumer fits an interface that takes names', () => {
  consumer satisfies {
    run(topic: string, handler: (message: RawMessage) => void): Run
    work: (topic: string, handler: (message: RawMessage) => void) => Run
    runBatches: (pattern: RegExp, handler: (messages: readonly RawMessage[]) => void) => Run
    transform: (topics: string[], handler: (message: RawMessage) => void) => Run
    subscribe: (topic: string) => AsyncIterable<RawMessage>
    read: (topic: string, options: ReadOptions) => Reader<Bytes, Bytes>
  }
})

it('a consumer fits an interface that takes a typed topic', () => {
  consumer satisfies {
    run: (topic: Topic<string, Order>, handler: (message: Message<string, Order>) => void) => Run
    subscribe: (topic: Topic<string, Order>) => GroupReader<string, Order>
    read(topic: Topic<string, Order>, options: ReadOptions): AsyncIterable<Message<string, Order>>
  }
})

it('a Position has one name for each end of the log, and a reader can also stop at the end', () => {
  expectTypeOf<Extract<Position, string>>().toEqualTypeOf<'earliest' | 'latest'>()
  consumer.read('orders', { from: 'earliest', until: 'end' })
  // @ts-expect-error: `end` is no start.
  consumer.read('orders', { from: 'end' })
})
