/**
 * The programs of the two previous releases work with today's tarballs: their examples, the programs of their manuals, and
 * their clients' tests. A difference is a test that fails with today's tarballs, but not with those of its own release.
 *
 *   PREVIOUS_FILES=redrive vitest run test/previous -t 0.4.0    only the files whose path matches
 */
import { beforeAll, describe, expect, it } from 'vitest'
import { checkManual } from '../manual/type-errors.ts'
import { cloneOf } from '../rig/installed-main.ts'
import { pack } from '../rig/installed-packages.ts'
import { EXPECTED_DIFFERENCES, matches } from './expected-differences.ts'
import { releases } from './releases.ts'
import type { Result } from './result-reporter.ts'
import { runTests } from './run-tests.ts'
import { type Selection, selectTests } from './select-tests.ts'

/** Well below what the releases have. Fewer files mean that the rules of select-tests.ts no longer fit. */
const FILES_MIN = { examples: 3, manual: 4, clients: 100 }
const ONLY = new RegExp(process.env['PREVIOUS_FILES'] ?? '')

const tarballs = pack()
const previous = releases()
  .slice(0, 2)
  .map((release) => {
    const checkout = cloneOf(release.commit)
    return { ...release, checkout, ownTarballs: pack(checkout) }
  })

const nameOf = ({ file, title }: Result): string => `${file}: ${title}`
const hasFailed = ({ failure }: Result): boolean => failure !== null

function counts(labels: Iterable<string>): Record<string, number> {
  return Object.fromEntries(Array.from(Map.groupBy(labels, String), ([label, all]) => [label, all.length]))
}

it('the changelog names two releases', () => expect(previous).toHaveLength(2))

describe.each(previous)('$version', ({ version, changesSince, checkout, ownTarballs }) => {
  const entries = EXPECTED_DIFFERENCES[version] ?? []
  const expected = entries.flatMap(({ tests = [] }) => tests)

  it('has a sentence in the changelog for each expected difference', () => {
    expect(entries.map(({ sentence }) => sentence).filter((text) => !changesSince.includes(text))).toEqual([])
  })

  it("has a manual that compiles against today's declarations wherever it did against its own", () => {
    const before = new Set(checkManual(checkout, ownTarballs).errors.map(({ place }) => place))
    const { samples, errors } = checkManual(checkout, tarballs)
    const added = errors.filter(({ place }) => !before.has(place))
    expect(new Set(added.map(({ place }) => place)), JSON.stringify(added)).toEqual(
      new Set(entries.flatMap(({ examples = [] }) => examples)),
    )
    expect(samples.length).toBeGreaterThan(before.size)
  })

  describe('has tests', () => {
    let selection: Selection
    let results: Result[]
    let differences: Result[]
    /** They fail with any tarballs, for example because they spy on a class that the bundles don't export. */
    let needSources: Result[]

    const isOfClient = (file: string): boolean => selection.files.get(file) === 'clients'

    beforeAll(async () => {
      selection = await selectTests(checkout)
      const { files, leftOut, redirects, ownRedirects } = selection
      const chosen = [...files.keys()].filter((file) => ONLY.test(file))
      results = await runTests({ checkout, redirects, tarballs, files: chosen })

      const unexpected = results.filter(
        (each) => hasFailed(each) && !expected.some((one) => matches(one, each, isOfClient(each.file))),
      )
      const control = await runTests({
        checkout,
        redirects: ownRedirects,
        tarballs: ownTarballs,
        files: [...new Set(unexpected.map(({ file }) => file))],
        titles: unexpected.map(({ title }) => title),
      })
      const failedBefore = new Set(control.filter(hasFailed).map(nameOf))
      needSources = unexpected.filter((each) => failedBefore.has(nameOf(each)))
      differences = unexpected.filter((each) => !failedBefore.has(nameOf(each)))

      const tests = results.filter(({ title }) => title !== '')
      console.log(version, {
        'files that ran': counts(chosen.map((file) => files.get(file)!)),
        'files left out': counts(leftOut.values()),
        'tests that passed': tests.filter((each) => !hasFailed(each)).length,
        'tests that differ as expected': results.filter(hasFailed).length - unexpected.length,
        "tests left out, because they also fail with the release's tarballs": counts(
          needSources.map(({ file }) => file),
        ),
      })
    })

    it('that pass, apart from the expected differences', () => {
      const report = differences.map((each) => `${nameOf(each)}\n${each.failure}\n`).join('\n')
      expect(report, 'fix each, or add it to the changelog and to expected-differences.ts').toBe('')
    })

    it('that still differ where they are expected to', () => {
      const failed = results.filter(hasFailed)
      expect(
        expected.filter(
          (one) =>
            ONLY.test('file' in one ? one.file : '') &&
            !failed.some((each) => matches(one, each, isOfClient(each.file))),
        ),
      ).toEqual([])
    })

    it('of which few are left out', () => {
      const chosen = counts(selection.files.values())
      for (const [kind, min] of Object.entries(FILES_MIN))
        expect(chosen[kind], kind).toBeGreaterThanOrEqual(min)
      // A broken rig fails with both sets of tarballs.
      expect(needSources.length).toBeLessThan(results.length / 10)
      const hasPassed = (file: string): boolean =>
        results.some((each) => each.file === file && each.title !== '' && !hasFailed(each))
      const lostFiles = needSources.filter(
        ({ file, title }) => !isOfClient(file) && (title === '' || !hasPassed(file)),
      )
      expect(lostFiles).toEqual([])
    })
  })
})
