import { expect, it } from 'vitest'
import { checkoutProblems } from './checkout.ts'

const checkoutOf = (version: string) => ({
  changes: [],
  tags: ['deployed', `v${version}`],
  changelog: `# Changelog\n\n## ${version}\n\n### Upgrade\n\n## 0.5.0\n`,
  versions: { 'package.json': version },
})

it.each(['0.6.0', '1.0.0-rc.1'])('a clean, tagged checkout of %s can be released', (version) => {
  expect(checkoutProblems(version, checkoutOf(version))).toEqual([])
})

it.each(['0.6', 'v0.6.0', '0.6.0+build'])('rejects the version %s', (version) => {
  expect(checkoutProblems(version, checkoutOf(version))).toEqual([expect.stringContaining('not a version')])
})

it.each([
  [{ changes: ['?? notes.txt'] }, 'notes.txt'],
  [{ tags: [] }, 'does not have the tag v0.6.0'],
  [{ tags: ['v0.6.0', 'v0.7.0'] }, 'has the tag v0.7.0'],
  [{ changelog: '## 0.5.0\n' }, 'CHANGELOG.md is 0.5.0'],
  [{ changelog: '## Unreleased\n## 0.6.0\n' }, 'CHANGELOG.md is Unreleased'],
  [{ changelog: '' }, 'CHANGELOG.md is missing'],
  [{ versions: { 'packages/net/package.json': '0.5.0' } }, 'packages/net/package.json is 0.5.0'],
])('rejects a checkout with %j', (difference, problem) => {
  expect(checkoutProblems('0.6.0', { ...checkoutOf('0.6.0'), ...difference })).toEqual([
    expect.stringContaining(problem),
  ])
})
