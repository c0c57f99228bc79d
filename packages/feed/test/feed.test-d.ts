import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { Feed } from '@millrace/feed'
import { expectTypeOf } from 'vitest'

declare const request: Request
declare const user: { id: string } | undefined
const consumer = new Consumer({ bootstrap: '' })
const feed = new Feed(consumer, topic('orders', { key: string(), value: json<{ cents: number }>() }))

void feed.respond(request, { key: 'ada', map: ({ value }) => expectTypeOf(value.cents).toBeNumber() })
void feed.respond(request, { filter: ({ key, value }) => key.length > value.cents })
void new Feed(consumer, 'orders').respond(request, { key: 'ada', filter: ({ value }) => value?.length === 1 })

// @ts-expect-error a selection needs a key or a filter
void feed.respond(request, { map: () => 1 })
// @ts-expect-error the key may not be missing
void feed.respond(request, { key: user?.id })
// @ts-expect-error the key has the topic's type
void feed.respond(request, { key: 7 })
// @ts-expect-error a filter is synchronous
void feed.respond(request, { filter: () => Promise.resolve(true) })
// @ts-expect-error options are no consumer
void new Feed({ bootstrap: '' }, 'orders')
