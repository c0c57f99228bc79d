/** The steps of the check's three tiers. projects.ts says which test files each step has. */
import { volumeTests } from './projects.ts'
import { command, root, type Step, vitest } from './step.ts'

/** The lanes of a stage run side by side, and the steps of each lane one after another. */
export interface Stage {
  readonly lanes: readonly (readonly Step[])[]
}

/**
 * Seeds are fixed, so that a failure is the change's doing. `pnpm sim --all --minutes 60` tries fresh ones. The other lane uses
 * the second core, and a second worker would only compile the same code again.
 */
const simulator = (...args: string[]): string[] => [
  '--conditions=source',
  'scripts/sim.ts',
  '--workers=1',
  ...args,
]
const mutants = (mode: string): string[] => ['--conditions=source', 'scripts/sim-mutants.ts', mode]
const FIRST_TIER = ['unit', 'isolated']
/** The simulated disk can follow the rules of these operating systems. */
const DISK_PLATFORMS = ['windows', 'macos']
const STORAGE_TESTS = [
  'packages/storage/',
  'packages/metadata-log/',
  'packages/partition/',
  'packages/broker/test/shard/log-opener',
  'packages/server/test/data-directory/',
]
const CHAOS = [
  '--conditions=source',
  'scripts/chaos-run/main.ts',
  'run',
  '--target',
  'compose',
  '--minutes',
  '2',
  '--seed',
  '7',
  '--transactions',
]
/** The exit code of scripts/chaos without a Docker engine. */
const CHAOS_NOT_TESTED = 3

/**
 * It also compiles what the tests with processes run, so the later tiers begin with it. Packages compile side by side, and
 * further checkers within a package would only repeat work.
 */
const TYPES: Stage = {
  lanes: [[command('types', ['node_modules/typescript/bin/tsc', '-b', '--checkers', '1'])]],
}

export const TIERS: Readonly<Record<'test' | 'long' | 'systems', readonly Stage[]>> = {
  test: [{ lanes: [[vitest('unit', { projects: FIRST_TIER })]] }],
  long: [
    TYPES,
    // These steps keep all cores busy, so they end before the tests with real clusters begin.
    {
      lanes: [
        [
          vitest('volume', {
            projects: FIRST_TIER,
            paths: () => volumeTests(root),
            tag: 'volume',
            environment: { FULL_VOLUME: '1' },
          }),
          ...DISK_PLATFORMS.map(storageTestsOn),
          command('hunt', simulator('--check', '--seeds', '9000..9015')),
        ],
        [
          command('format', ['node_modules/oxfmt/bin/oxfmt', '--check', '.']),
          command('lint', ['node_modules/oxlint/bin/oxlint', '--type-aware', '--deny-warnings']),
          vitest('tidy'),
          command('simulation', simulator('--known')),
        ],
      ],
    },
    {
      lanes: [
        [vitest('integration')],
        // Only one Docker engine at a time can use the folder with the images. Containers add and remove network
        // interfaces, and Chromium then fails the requests that it is starting, with ERR_NETWORK_CHANGED.
        [vitest('compose'), command('chaos', CHAOS, { notTestedCode: CHAOS_NOT_TESTED }), vitest('browser')],
      ],
    },
  ],
  systems: [
    TYPES,
    {
      lanes: [
        [command('more-seeds', simulator('--more'))],
        [...DISK_PLATFORMS.map(seedsOn), command('mutant-sample', mutants('--sample'))],
      ],
    },
    // The chart is tested with its default timeouts, so it gets the machine to itself.
    { lanes: [[vitest('systems'), vitest('kubernetes'), command('mutants', mutants('--pinned'))]] },
  ],
}

function storageTestsOn(platform: string): Step {
  const environment = { SIM_DISK_PLATFORM: platform }
  return vitest(`${platform}-disk`, { projects: ['unit'], paths: () => STORAGE_TESTS, environment })
}

function seedsOn(platform: string): Step {
  const environment = { SIM_DISK_PLATFORM: platform }
  return command(`${platform}-sim`, simulator('--seeds', '1..16'), { environment })
}

export function stepsOf(stages: readonly Stage[]): Step[] {
  return stages.flatMap(({ lanes }) => lanes.flat())
}
