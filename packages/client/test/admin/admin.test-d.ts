/** Mocks of `Admin` that were written for names compile, although calls can pass typed topics. */
import { type Admin, type NewTopic, topic } from '@millrace/client'
import { expectTypeOf, it, vi } from 'vitest'

declare const admin: Admin

it('an admin fits an interface that takes names', () => {
  admin satisfies {
    createTopics: (topics: NewTopic[]) => Promise<unknown>
    deleteTopics: (names: string[]) => Promise<void>
  }
})

it('a spy sees names', () => {
  vi.spyOn(admin, 'deleteTopics').mockImplementation(async (names) => {
    expectTypeOf(names).toEqualTypeOf<readonly string[]>()
  })
})

it('a mock sees names', () => {
  const created = new Set<string>()
  const mock: Pick<Admin, 'createTopics' | 'deleteTopics' | 'describeTopics'> = {
    createTopics: async (topics) => {
      for (const { name } of topics) created.add(name)
      return []
    },
    deleteTopics: async (_names: string[]) => {},
    describeTopics: async (names) => {
      for (const name of names) created.has(name.toUpperCase())
      return []
    },
  }
  void mock
})

it('a call can mix names and typed topics', () => {
  const orders = topic('orders')
  void admin.createTopics([orders, { name: orders }, { name: 'refunds' }, { ...orders, partitions: 2 }])
  void admin.deleteTopics([orders, 'refunds'])
  void admin.describeTopics([orders, 'refunds'])
  // @ts-expect-error a number is no topic
  void admin.deleteTopics([1])
})
