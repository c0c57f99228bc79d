/** What `pnpm test --changed` runs. */
import { expect, it } from 'vitest'
import { affectedBy, importsOf, withPageTests } from '../../scripts/check/affected.ts'
import { stepsOf, TIERS } from '../../scripts/check/tiers.ts'
import { filesBelow, root } from './sources.ts'

const imports = importsOf(root)
const all = (...steps) => Object.fromEntries(steps.map((step) => [step, []]))
const ALWAYS = all('types', 'lint', 'format', 'tidy')
const EVERYTHING = all(...stepsOf([...TIERS.test, ...TIERS.long]).map(({ name }) => name))
const affected = (...paths) => Object.fromEntries(affectedBy(withPageTests(root, paths), imports))

it('a page needs only the site, unless its examples run', () => {
  expect(affected('docs/internals/non-obvious.md')).toEqual({
    ...ALWAYS,
    browser: ['test/integration/manual-site.test.ts'],
    integration: ['test/integration/manual-types.test.ts'],
  })
})

it.each([
  ['README.md', 'test/integration/first-pages.test.ts'],
  ['docs/build/admin.md', 'test/integration/first-pages.test.ts'],
  ['docs/build/consuming.md', 'test/integration/consuming-guide.test.ts'],
  ['docs/build/from-kafkajs.md', 'test/kafka-versions/millrace.test.ts'],
])('%s is read by %s', (page, test) => {
  expect(affected(page).integration).toContain(test)
})

it.each([
  ['packages/raft/test/backoff.test.ts', 'unit'],
  ['packages/controller/test/create-topics.test.ts', 'unit'],
  ['packages/cli/test/dev.process.test.ts', 'integration'],
  ['test/integration/compose.test.ts', 'compose'],
  ['test/integration/dashboard.test.ts', 'browser'],
])('%s affects itself alone', (path, step) => {
  expect(affected(path)).toEqual({ ...ALWAYS, [step]: [path] })
})

it('the third tier never runs', () => {
  expect(affected('test/oracle/oracle.systems.test.ts')).toEqual(ALWAYS)
})

it('a source file affects all tests of its package, and all that run the whole product', () => {
  const own = filesBelow('packages/kafkajs/test', '.test.ts')
  expect(own).toContain('packages/kafkajs/test/consumer/consumer.test.ts')
  expect(affected('packages/kafkajs/src/consumer/slice-handler.ts')).toEqual({
    ...EVERYTHING,
    unit: expect.arrayContaining(own),
    mutants: ['packages/kafkajs/src/consumer/slice-handler.ts'],
  })
})

it('a file runs the planted bugs that patch it, or that it lists', () => {
  const paths = ['packages/kafkajs/src/consumer/slice-handler.ts', 'test/sim/mutants/rack-mutants.ts']
  expect(affected(...paths, 'packages/raft/src/index.ts').mutants).toEqual(paths)
  expect(affected('packages/raft/src/index.ts')).not.toHaveProperty('mutants')
})

it('a source file affects the packages that import it, also through others', () => {
  const packages = affected('packages/raft/src/raft-node.ts').unit.map((path) => path.split('/')[1])
  expect(packages).toEqual(expect.arrayContaining(['raft', 'metadata-log', 'server', 'cli', 'examples']))
  expect(packages).not.toContain('checker')
})

it("a package's test rig affects the tests that borrow it", () => {
  expect(affected('packages/client/test/fake/fake-cluster.ts').unit).toContain(
    'packages/reader/test/reader.test.ts',
  )
})

it.each(['pnpm-lock.yaml', 'test/rig/free-port.ts', 'scripts/millrace', 'docker/Dockerfile'])(
  '%s affects everything',
  (path) => expect(affected(path, 'packages/raft/test/backoff.test.ts')).toEqual(EVERYTHING),
)
