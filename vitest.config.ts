import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { LongestFirst } from './test/rig/longest-first.ts'

// Tests start hundreds of processes and threads from the sources: each would strip and compile them anew.
process.env['NODE_COMPILE_CACHE'] ??= join(import.meta.dirname, '.cache/compiled')

const conditions = ['source']

/** Tests that take minutes: clusters of Apache Kafka, other people's clients in groups, package managers, broken clusters. */
const systems = [
  'test/oracle/cluster-oracle.test.ts',
  'test/oracle/permissions-kafka.test.ts',
  'test/oracle/trust-kafka.test.ts',
  'test/ecosystem/*.test.ts',
  'test/integration/broker-logins.test.ts',
  'test/integration/chaos.test.ts',
  'test/integration/compaction.test.ts',
  'test/integration/empty-batches.test.ts',
  'test/integration/consumer-group.test.ts',
  'test/integration/group-chaos.test.ts',
  'test/integration/groups.test.ts',
  'test/integration/handlers.test.ts',
  'test/integration/rude-applications.test.ts',
  'test/integration/install.test.ts',
  'test/integration/fuzz-requests.test.ts',
  'test/integration/login.test.ts',
  'test/integration/mixed-releases.test.ts',
  'test/integration/packed.test.ts',
  'test/integration/postgres-recipe.test.ts',
  'test/integration/recreated-topic.test.ts',
  'test/integration/released.test.ts',
  'test/integration/secure-dev.test.ts',
  'test/integration/testkit.test.ts',
  'test/integration/update.test.ts',
  'test/kafka-versions/kafka-versions.test.ts',
  'test/kafkajs/*.test.ts',
]

/** Tests that use Chromium. They can't run while containers start or stop; see scripts/check.ts. */
const browser = ['test/integration/dashboard*.test.ts']

const unit = ['packages/*/test/**/*.test.ts', 'test/sim/**/*.test.ts']
/** Models, fuzzers and real processes that compute for ten seconds or more. */
const slow = unit.map((pattern) => pattern.replace('.test.ts', '.slow.test.ts'))
/** These need a process each: for `vi.mock`, or because they count work that a cache of the empty image saves. */
const isolated = [
  'packages/base/test/node/listen.test.ts',
  'packages/dashboard/test/watch/unanswered.test.ts',
  'packages/controller/test/{create-topics,fence-broker}.test.ts',
]

/** Node loads the modules itself, which is faster than Vite's runner, also while they run. */
const native = { experimental: { viteModuleRunner: false, nodeLoader: false } }
/** The files share their processes: loading the packages for each of hundreds took longer than the tests. */
const shared = {
  ...native,
  isolate: false,
  setupFiles: ['test/rig/property-seed.ts', 'test/rig/shared-process.ts'],
  // These limits are for what hangs, not for a machine that has other work.
  testTimeout: 300_000,
  hookTimeout: 300_000,
}

export default defineConfig({
  resolve: { conditions: [...conditions, 'module', 'node', 'development|production'] },
  ssr: {
    resolve: {
      // Not `module`: Node itself loads the dependencies, and can't load builds that are meant for bundlers.
      conditions: [...conditions, 'node', 'development|production'],
      externalConditions: conditions,
    },
  },
  test: {
    pool: 'forks',
    execArgv: ['--conditions=source'],
    // Vitest leaves one core free, which on two cores is half of the time.
    maxWorkers: '100%',
    sequence: { sequencer: LongestFirst },
    // On a busy machine a process can stall for longer than the default of one second.
    expect: { poll: { timeout: 60_000 } },
    projects: [
      {
        extends: true,
        test: {
          ...shared,
          name: 'unit',
          include: unit,
          exclude: [...slow, ...isolated, '**/node_modules/**'],
        },
      },
      { extends: true, test: { ...shared, name: 'slow', include: slow } },
      { extends: true, test: { name: 'isolated', include: isolated, testTimeout: 120_000 } },
      { extends: true, test: { ...shared, name: 'tidy', include: ['test/tidy/**/*.test.ts'] } },
      {
        extends: true,
        test: {
          ...native,
          name: 'integration',
          include: ['test/integration/**/*.test.ts', 'test/oracle/**/*.test.ts'],
          // The projects in packed-testkit are run by testkit.test.ts, each under its own runner.
          exclude: [
            'test/integration/compose.test.ts',
            'test/integration/packed-testkit/**',
            ...systems,
            ...browser,
          ],
          testTimeout: 120_000,
          hookTimeout: 120_000,
          fileParallelism: false,
        },
      },
      {
        extends: true,
        test: {
          ...native,
          name: 'systems',
          include: systems,
          testTimeout: 480_000,
          hookTimeout: 480_000,
          globalSetup: ['test/rig/compile-first.ts'],
          // The files wait about half of their time, so three of them keep two cores busy.
          maxWorkers: 3,
          // Vitest wants a separate group for a project with its own number of workers.
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          ...native,
          name: 'browser',
          include: browser,
          testTimeout: 480_000,
          hookTimeout: 480_000,
          globalSetup: ['test/rig/compile-first.ts'],
          fileParallelism: false,
        },
      },
      {
        // Needs a Docker engine and minutes: `vitest run --project compose`.
        extends: true,
        test: {
          name: 'compose',
          include: ['test/integration/compose.test.ts'],
          testTimeout: 300_000,
          hookTimeout: 600_000,
        },
      },
    ],
  },
})
