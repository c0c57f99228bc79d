/** What installs from git gives an application the API of the sources: see scripts/from-git/README.md. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { PAGE_LIBRARIES } from '../../scripts/bundling/page.ts'
import { exportedDeclarations, publicApi } from '../../scripts/bundling/public-api.ts'
import { packages, root } from './sources.ts'

const committed = (name: string): string => readFileSync(join(root, 'scripts/from-git', name), 'utf8')
const HINT = 'the public API has changed: review the difference, and run `node scripts/public-api.ts`'

it('the committed public API is that of the sources, as compiled last', async () => {
  const api = await publicApi(root)
  expect(committed('index.js'), HINT).toBe(api.get('index.js'))
  const ours = exportedDeclarations(committed('index.d.ts'))
  const now = exportedDeclarations(api.get('index.d.ts')!)
  expect(now.size).toBeGreaterThan(100)
  expect(Object.fromEntries(ours), HINT).toEqual(Object.fromEntries(now))
})

it('installed from git, it has the dependencies of the published command line, of its page, and of scripts/from-git', () => {
  const cli = packages.find(({ folder }) => folder === 'cli')!.manifest
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as typeof cli
  const workspace = readFileSync(join(root, 'pnpm-workspace.yaml'), 'utf8')
  const versions = (names: readonly string[]): Record<string, string | undefined> =>
    Object.fromEntries(
      names.map((name) => [name, new RegExp(`^  '?${name}'?: (\\d.*)$`, 'm').exec(workspace)?.[1]]),
    )
  // Plain versions, because only pnpm knows what `catalog:` means, and only in this repository.
  expect(manifest.dependencies).toEqual({
    ...versions([...Object.keys(cli.dependencies!), ...PAGE_LIBRARIES]),
    // The tarballs bundle it.
    ...versions(['croner']),
    '@msgpack/msgpack': expect.stringMatching(/^\d/),
    rolldown: expect.stringMatching(/^\d/),
  })
  expect(manifest.optionalDependencies).toEqual(versions(Object.keys(cli.optionalDependencies!)))
})

it('installed from git, nothing has to be built: package managers refuse to, or install all development tools', () => {
  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { scripts: object }
  const building = ['build', 'preinstall', 'install', 'postinstall', 'prepack', 'prepare', 'prepublish']
  expect(building.filter((name) => name in scripts)).toEqual([])
})
