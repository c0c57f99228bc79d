/** The test files of each Vitest project. What a file needs decides where it belongs; how long it takes does not. */
import { globSync, readFileSync } from 'node:fs'
import { join, matchesGlob } from 'node:path/posix'

interface Files {
  readonly include: string[]
  readonly exclude: string[]
}

/** A file belongs to the first project that matches it. */
const PATTERNS = {
  /** A Kubernetes cluster. */
  kubernetes: ['test/kubernetes/*.systems.test.ts'],
  /** Other people's servers, such as Apache Kafka. */
  systems: ['test/**/*.systems.test.ts'],
  /** A Docker engine. */
  compose: ['test/integration/compose.test.ts'],
  /** Chromium. */
  browser: ['test/integration/{dashboard*,feed-browser,manual-site}.test.ts'],
  /** Nodes as processes, or other people's clients. */
  integration: [
    'test/{integration,oracle,ecosystem,kafkajs,kafka-versions}/**/*.test.ts',
    '{packages/*/test,test}/**/*.process.test.ts',
  ],
  /** The repository's own rules. */
  tidy: ['test/tidy/**/*.test.ts'],
  /** A fresh process: for `vi.mock`, to search the heap, or to count work that a cache of the empty image saves. */
  isolated: [
    'packages/base/test/node/{descriptors,descriptor-cache,listen}.test.ts',
    'packages/dashboard/test/watch/unanswered.test.ts',
    'packages/producer-client/test/open-producers.test.ts',
    'packages/controller/test/{create-topics,fence-broker}.test.ts',
  ],
  /** Every other test, so that no file is left out. */
  unit: ['packages/*/test/**/*.test.ts', '{scripts,test}/**/*.test.ts'],
}
/** testkit.test.ts runs the projects in packed-testkit, each under its own runner. */
const NOT_OURS = ['**/node_modules/**', 'test/integration/packed-testkit/**']

export type Project = keyof typeof PATTERNS
const PROJECTS = Object.keys(PATTERNS) as readonly Project[]

export function patternsOf(project: Project): Files {
  const earlier = PROJECTS.slice(0, PROJECTS.indexOf(project)).flatMap((name) => PATTERNS[name])
  return { include: PATTERNS[project], exclude: [...earlier, ...NOT_OURS] }
}

/** Matching is slow, and `--changed` asks about each file many times. */
const known = new Map<string, Project | undefined>()

/** @param path from the root. @returns undefined if no project runs the file */
export function projectOf(path: string): Project | undefined {
  const matches = (patterns: readonly string[]): boolean =>
    patterns.some((pattern) => matchesGlob(path, pattern))
  if (!known.has(path))
    known.set(path, matches(NOT_OURS) ? undefined : PROJECTS.find((name) => matches(PATTERNS[name])))
  return known.get(path)
}

/** The first-tier files that have more cases in the long tier. */
export function volumeTests(root: string): string[] {
  return globSync(PATTERNS.unit, { cwd: root, exclude: NOT_OURS }).filter((path) =>
    readFileSync(join(root, path), 'utf8').includes("/rig/volume.ts'"),
  )
}
