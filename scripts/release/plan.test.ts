import { expect, it } from 'vitest'
import { distTagOf, inDependencyOrder } from './plan.ts'

function orderOf(dependencies: Record<string, string[]>): string[] {
  const packages = Object.entries(dependencies).map(([name, names]) => ({ name, dependencies: names }))
  return inDependencyOrder(packages).map(({ name }) => name)
}

it('every package follows its dependencies, and millrace is last', () => {
  expect(
    orderOf({
      millrace: ['pino'],
      '@millrace/server': ['@millrace/net', '@millrace/base', 'yaml'],
      '@millrace/net': ['@millrace/base'],
      '@millrace/base': [],
    }),
  ).toEqual(['@millrace/base', '@millrace/net', '@millrace/server', 'millrace'])
})

it('rejects a dependency on one of our names that is not part of the release', () => {
  expect(() => orderOf({ '@millrace/net': ['@millrace/examples'] })).toThrow(
    '@millrace/net depends on @millrace/examples',
  )
})

it('rejects a cycle', () => {
  expect(() => orderOf({ '@millrace/a': ['@millrace/b'], '@millrace/b': ['@millrace/a'] })).toThrow('cycle')
})

it.each([
  ['0.6.0', {}, 'latest'],
  ['0.6.0', { latest: '0.6.0' }, 'latest'],
  ['0.10.0', { latest: '0.9.0', next: '1.0.0-rc.1' }, 'latest'],
  ['0.5.1', { latest: '0.6.0' }, 'latest-0.5'],
  ['0.7.0-rc.1', {}, 'next'],
  ['0.7.0-rc.10', { latest: '0.6.0', next: '0.7.0-rc.9' }, 'next'],
  ['0.6.1-rc.1', { next: '0.7.0-rc.1' }, 'next-0.6'],
])('%s in a registry with %j gets the dist-tag %s', (version, current, tag) => {
  expect(distTagOf(version, current)).toBe(tag)
})
