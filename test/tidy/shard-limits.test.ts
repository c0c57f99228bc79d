/** docs/reference/shards.md says what each limit and timer belongs to, so that nobody adds one that depends on the shards by accident. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { brokerArea } from '../../packages/broker/src/keys/broker-areas.ts'
import { root } from './sources.ts'

const LIMIT = /\b(max|limit|bytes|size|slots|rate|threads)\b/
const DURATION = /\.(ms|seconds|minutes)$/
/** A duration that ends some state. */
const EXPIRY = /\b(expiration|expired|retention|session|lock|lag)\b/
/** Such a duration only bounds what a client may ask for. */
const BOUND = /\.(min|max)\.(session|record)\./

it('docs/reference/shards.md lists every key that sets a limit or an expiry, by name or with a `*`', () => {
  const page = readFileSync(join(root, 'docs/reference/shards.md'), 'utf8')
  const listed = [...page.matchAll(/`([a-z.*]+)`/g)].map(
    ([, key]) => new RegExp(`^${key!.replaceAll('.', '\\.').replaceAll('*', '.*')}$`),
  )
  const limits = Object.keys(brokerArea.keys).filter((key) =>
    DURATION.test(key) ? EXPIRY.test(key) && !BOUND.test(key) : LIMIT.test(key),
  )
  expect(limits).toContain('max.connections')
  expect(limits.filter((key) => !listed.some((pattern) => pattern.test(key)))).toEqual([])
})
