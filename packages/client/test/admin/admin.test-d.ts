import { type Admin, type NewTopic, topic } from '@millrace/client'
import { it } from 'vitest'

declare const admin: Admin

it('an admin fits an interface that takes names', () => {
  admin satisfies {
    createTopics: (topics: NewTopic[]) => Promise<unknown>
    deleteTopics: (names: string[]) => Promise<void>
  }
})

it('a call can mix names and typed topics', () => {
  const orders = topic('orders')
  void admin.createTopics([orders, { name: orders }, { name: 'refunds' }, { ...orders, partitions: 2 }])
  void admin.deleteTopics([orders, 'refunds'])
  void admin.describeTopics([orders, 'refunds'])
  // @ts-expect-error a number is no topic
  void admin.deleteTopics([1])
})
