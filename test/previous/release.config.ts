/** The settings with which the Vitest of a release runs that release's tests. */
import { join } from 'node:path'
import { TEST_MS, WAIT_MS } from '../rig/time-limits.ts'

export default {
  test: {
    pool: 'forks',
    isolate: false,
    maxWorkers: 1,
    cache: false,
    // Node loads the modules itself, so that redirect-hooks.ts sees them.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    execArgv: ['--conditions=source', '--expose-gc'],
    setupFiles: [
      'test/rig/property-seed.ts',
      'test/rig/shared-process.ts',
      join(import.meta.dirname, 'require-redirects.ts'),
    ],
    include: JSON.parse(process.env['TEST_FILES']!) as string[],
    testTimeout: TEST_MS,
    hookTimeout: TEST_MS,
    expect: { poll: { timeout: WAIT_MS } },
  },
}
