/** Runs test files of a release, in its clone and with its Vitest, against a set of tarballs. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { manifestOf } from '../../scripts/bundling/packages.ts'
import { install, npmEnv, run } from '../rig/installed-packages.ts'
import type { Redirects, RedirectSettings } from './redirects.ts'
import type { Result } from './result-reporter.ts'

interface TestRun {
  readonly checkout: string
  readonly redirects: Redirects
  readonly tarballs: ReadonlyMap<string, string>
  readonly files: readonly string[]
  /** Only tests with these titles need to run. The empty title, as in a `Result`, takes all. */
  readonly titles?: readonly string[]
}

export async function runTests({
  checkout,
  redirects,
  tarballs,
  files,
  titles = [''],
}: TestRun): Promise<Result[]> {
  if (files.length === 0) return []
  const application = realpathSync(mkdtempSync(join(tmpdir(), 'millrace-previous-')))
  try {
    await installFor(checkout, application, redirects, tarballs)
    const settings: RedirectSettings = {
      ...redirects,
      checkout,
      application,
      tarballs: Object.fromEntries(tarballs),
    }
    const [settingsFile, resultsFile] = [
      join(application, 'redirects.json'),
      join(application, 'results.jsonl'),
    ]
    writeFileSync(settingsFile, JSON.stringify(settings))
    const env = {
      ...Object.fromEntries(Object.entries(npmEnv).filter(([name]) => !/^(VITEST|FULL_VOLUME)/.test(name))),
      NODE_OPTIONS: `--import=${import.meta.resolve('./redirect-hooks.ts')}`,
      REDIRECTS: settingsFile,
      RESULTS: resultsFile,
      NO_COLOR: '1',
      TEST_FILES: JSON.stringify(files),
      INSTALLED_MAIN: join(application, 'node_modules/millrace/dist/main.js'),
    }
    const args = [
      ...['node_modules/vitest/vitest.mjs', 'run', '--root', checkout],
      ...['--config', join(import.meta.dirname, 'release.config.ts'), '--configLoader', 'native'],
      ...['--reporter', join(import.meta.dirname, 'result-reporter.ts')],
      // Versions of Vitest differ in how they join the titles of suites.
      `--testNamePattern=(${titles.map((title) => title.split(' > ').map(RegExp.escape).join('.+')).join('|')})`,
    ]
    // Vitest also fails if a test has failed, which the results tell.
    await run(process.execPath, args, { cwd: checkout, env, maxBuffer: Infinity }).catch((error: unknown) => {
      if (!existsSync(resultsFile)) throw error
    })
    const results = readFileSync(resultsFile, 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Result)
    const missing = files.filter((file) => !results.some((result) => result.file === file))
    return [
      ...results,
      ...missing.map((file) => ({ file, title: '', failure: 'its process has ended early' })),
    ]
  } finally {
    rmSync(application, { recursive: true, force: true })
  }
}

/** Peer dependencies are the application's to give, so they are the release's copies, which its tests import too. */
async function installFor(
  checkout: string,
  application: string,
  { entries }: Redirects,
  tarballs: ReadonlyMap<string, string>,
): Promise<void> {
  const packages = Object.values(entries).map((name) => `file:${tarballs.get(name)}`)
  await install(application, 'npm', [...packages, '--legacy-peer-deps', '--prefer-offline'])
  for (const [entry, name] of Object.entries(entries)) {
    const installed = join(application, 'node_modules', name)
    for (const peer of Object.keys(manifestOf(installed).peerDependencies ?? {})) {
      const copy = [join(entry, '../..'), checkout]
        .map((folder) => join(folder, 'node_modules', peer))
        .find(existsSync)
      if (copy === undefined) continue
      const link = join(installed, 'node_modules', peer)
      mkdirSync(dirname(link), { recursive: true })
      symlinkSync(copy, link)
    }
  }
}
