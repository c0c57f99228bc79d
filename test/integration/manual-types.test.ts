/** All TypeScript in the manual compiles, with and without `strict`, against the declarations that users install. */
import { expect, it } from 'vitest'
import { checkManual } from '../manual/type-errors.ts'
import { root } from '../rig/broker-process.ts'
import { pack } from '../rig/installed-packages.ts'

const tarballs = pack()

it("the manual's TypeScript compiles against the tarballs", () => {
  const { samples, errors } = checkManual(root, tarballs)
  expect(errors, "a name of the reader's application belongs in test/manual/application.ts").toEqual([])
  const inBackticks = samples.filter(({ code }) => code.trimStart().startsWith('`')).map(({ file }) => file)
  expect(inBackticks, 'an @example in backticks compiles, but only as a string').toEqual([])
  expect(samples.length).toBeGreaterThan(100)
  expect(samples.map(({ page }) => page)).toEqual(
    expect.arrayContaining([
      'README.md',
      'docs/build/scheduling.md',
      'docs/reference/api/admin.md',
      'packages/cli/README.md',
    ]),
  )
})
