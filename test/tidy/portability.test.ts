/** Mistakes that show only on Windows, on macOS, or in a path with a space. */
import { expect, it } from 'vitest'
import { filesBelow, sourcesBelow } from './sources.ts'

const sources = ['packages', 'scripts', 'test']
  .flatMap(sourcesBelow)
  .filter(({ path }) => path !== 'test/tidy/portability.test.ts')
/** The later tiers run only on Linux. */
const PORTABLE = /^(?:packages|test\/(?:sim|tidy)|scripts\/(?:demo|example|sim))(?!.*\.process\.test)/

it.each([
  ['a URL becomes a path by fileURLToPath', /import\.meta\.url,?\s*\)\s*\.pathname/, /./],
  ['a path becomes a URL by pathToFileURL', /\bimport\((?:join|resolve)\(|`file:\/\/\$\{/, PORTABLE],
  ["Node runs a tool's script, not its shim", /['/]node_modules\/\.bin/, PORTABLE],
  ['temporary files go below tmpdir()', /mkdtemp\w*\(['`]\//, PORTABLE],
  [
    'the simulator avoids functions that round differently by processor',
    /Math\.(?:log|exp|sin|cos)\(/,
    /^\w+\/sim\/(?!test)/,
  ],
])('%s', (_, mistake, scope) => {
  const found = sources.filter(({ path, text }) => scope.test(path) && mistake.test(text))
  expect(found.map(({ path }) => path)).toEqual([])
})

it('Windows and macOS can check out every file', () => {
  const paths = ['docker', 'docs', 'packages', 'scripts', 'test'].flatMap((top) => filesBelow(top, ''))
  const reserved = /[<>:"|?*\\]|[. ](?:\/|$)|\/(?:con|prn|aux|nul|com\d|lpt\d)(?:[./]|$)/i
  expect(paths.filter((path) => reserved.test(path))).toEqual([])
  const alike = Map.groupBy(paths, (path) => path.toLowerCase()).values()
  expect([...alike].filter((group) => group.length > 1)).toEqual([])
})
