/** docs/reference/shards.md says what each limit belongs to, so that nobody adds one that multiplies with the shards by accident. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { brokerArea } from '../../packages/broker/src/keys/broker-areas.ts'
import { root } from './sources.ts'

const LIMIT = /\b(max|limit|bytes|size|slots|rate|threads)\b/
const DURATION = /\.(ms|seconds|minutes)$/

it('docs/reference/shards.md lists every key that sets a limit, by name or with a `*`', () => {
  const page = readFileSync(join(root, 'docs/reference/shards.md'), 'utf8')
  const listed = [...page.matchAll(/`([a-z.*]+)`/g)].map(
    ([, key]) => new RegExp(`^${key!.replaceAll('.', '\\.').replaceAll('*', '.*')}$`),
  )
  const limits = Object.keys(brokerArea.keys).filter((key) => LIMIT.test(key) && !DURATION.test(key))
  expect(limits).toContain('max.connections')
  expect(limits.filter((key) => !listed.some((pattern) => pattern.test(key)))).toEqual([])
})
