import { availableParallelism, totalmem } from 'node:os'
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { patternsOf, type Project } from './scripts/check/projects.ts'
import { FROM_SOURCES } from './test/rig/from-sources.ts'
import { LongestFirst } from './test/rig/longest-first.ts'
import { TEST_MS, WAIT_MS } from './test/rig/time-limits.ts'

// Tests start hundreds of processes and threads from the sources: each would strip and compile them anew.
process.env['NODE_COMPILE_CACHE'] ??= join(import.meta.dirname, '.cache/compiled')

/** No more than the cores, because each worker loads and optimizes the same code again. Each can grow to over 1 GiB. */
const WORKERS = Math.min(availableParallelism(), Math.ceil(totalmem() / 2 ** 31))

const conditions = ['source']

/** Node loads the modules itself, which is faster than Vite's runner, also while they run. */
const native = { experimental: { viteModuleRunner: false, nodeLoader: false } }
const GC_FLAGS = [
  // Without this, V8 collects the whole heap after every 64 MiB of buffers.
  '--external-memory-accounted-in-global-limit',
  // The loaded sources alone fill a small heap, and later files would compile flushed functions again.
  '--initial-old-space-size=400',
  '--no-flush-bytecode',
  // The other workers already use the other cores.
  '--no-parallel-scavenge',
  // A test that set this flag later would invalidate the compile cache.
  '--expose-gc',
]
/** The files share their processes: loading the packages for each of hundreds took longer than the tests. */
const shared = {
  ...native,
  isolate: false,
  execArgv: [...FROM_SOURCES, ...GC_FLAGS],
  setupFiles: ['test/rig/property-seed.ts', 'test/rig/shared-process.ts'],
}
const withProcesses = {
  ...native,
  execArgv: [...FROM_SOURCES],
  globalSetup: ['test/rig/compile-first.ts'],
}

function project(name: Project, settings: object = {}): { extends: true; test: object } {
  return { extends: true, test: { name, ...patternsOf(name), ...settings } }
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
    runner: 'test/rig/cost-runner.ts',
    execArgv: ['--conditions=source'],
    maxWorkers: WORKERS,
    sequence: { sequencer: LongestFirst },
    tags: [{ name: 'volume', description: 'has cases that only the long tier runs (test/rig/volume.ts)' }],
    testTimeout: TEST_MS,
    hookTimeout: TEST_MS,
    expect: { poll: { timeout: WAIT_MS } },
    projects: [
      project('unit', shared),
      project('isolated', {
        experimental: { viteModuleRunner: false },
        execArgv: ['--conditions=source', ...GC_FLAGS],
      }),
      project('tidy', shared),
      // These files wait about half of their time. Vitest wants a group for each number of workers.
      project('integration', { ...withProcesses, maxWorkers: 4, sequence: { groupOrder: 1 } }),
      project('systems', { ...withProcesses, maxWorkers: 3, sequence: { groupOrder: 2 } }),
      project('browser', { ...withProcesses, fileParallelism: false }),
      project('compose'),
      project('kubernetes', { ...native, fileParallelism: false }),
    ],
  },
})
