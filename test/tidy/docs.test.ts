/**
 * Checks the docs: links resolve, every package has an introduction, and the top-level folder has only the expected
 * entries.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { anchorsOf, sectionsOf } from '../../docs/.tools/markdown.ts'
import { filesBelow, packages, root } from './sources.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')

describe('documents', () => {
  const anchors = new Map<string, Set<string>>()

  it.each(filesBelow('.', '.md'))('%s has no broken link', (path) => {
    const text = readFileSync(join(root, path), 'utf8').replace(/```[\s\S]*?```/g, '')
    for (const [, target] of text.matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(target!)) continue
      const [file, anchor] = target!.split('#') as [string, string | undefined]
      const absolute = file === '' ? join(root, path) : join(root, dirname(path), file)
      expect(existsSync(absolute), `${path} links to ${target}`).toBe(true)
      if (anchor !== undefined && absolute.endsWith('.md')) {
        if (!anchors.has(absolute)) anchors.set(absolute, anchorsOf(readFileSync(absolute, 'utf8')))
        expect(anchors.get(absolute).has(anchor), `${path} links to ${target}`).toBe(true)
      }
    }
  })

  it("are all in docs/README.md, which is the site's sidebar", () => {
    const listed = sectionsOf(read('docs/README.md')).flatMap(({ items }) => items.map(({ link }) => link))
    const pages = filesBelow('docs', '.md').map((path) => path.slice('docs/'.length))
    // The API reference has its own index.
    const unlisted = pages.filter((page) => !listed.includes(page.replace(/(?<=\/api\/).*/, 'README.md')))
    expect(unlisted.toSorted()).toEqual(['README.md'])
  })

  it('exist where sources, scripts and Docker files name them', () => {
    const named = ['scripts', 'docker', ...packages.map(({ folder }) => `packages/${folder}/src`)]
      .flatMap((folder) => filesBelow(folder, ''))
      .concat(packages.map(({ folder }) => `packages/${folder}/README.md`))
      .filter((path) => !/^(docker\/secrets|scripts\/from-git\/compiled)\//.test(path))
      .flatMap((path) =>
        [...read(path).matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)].map(([, page, anchor]) => ({
          path,
          page,
          anchor,
        })),
      )
    expect(named.length).toBeGreaterThan(20)
    const exists = ({ page, anchor }) =>
      existsSync(join(root, page)) && (anchor === undefined || anchorsOf(read(page)).has(anchor))
    expect(named.filter((each) => !exists(each))).toEqual([])
  })

  it.each(packages)('package $folder has a README of a paragraph', ({ folder, name }) => {
    const text = readFileSync(join(root, 'packages', folder, 'README.md'), 'utf8')
    expect(text).toContain(`# ${folder === 'cli' ? 'millrace' : name}`)
    expect(text.length).toBeGreaterThan(name.length + 60)
  })

  it('name every package in the file map of ARCHITECTURE.md', () => {
    const text = readFileSync(join(root, 'ARCHITECTURE.md'), 'utf8')
    for (const { folder } of packages) expect(text, folder).toContain(`\`${folder}\``)
  })

  it('name only files that are there in that file map', () => {
    const map = readFileSync(join(root, 'ARCHITECTURE.md'), 'utf8').split('## File map')[1]!
    for (const [, folder, rest] of map.matchAll(/^\| `([a-z-]+)` \| (.*) \|$/gm)) {
      for (const [, path] of rest!.matchAll(/`([\w/-]+(?:\.ts|\/))`/g)) {
        expect(existsSync(join(root, 'packages', folder!, 'src', path!)), `${folder}: ${path}`).toBe(true)
      }
    }
  })

  it("open the site with the README's introduction and its tested example", () => {
    const [opening] = /^.*?\n```ts\n.*?\n```\n/s.exec(read('README.md'))!
    expect(read('docs/README.md').slice(0, opening.length)).toBe(opening)
  })

  it('give the two commands at the top of the README', () => {
    const top = readFileSync(join(root, 'README.md'), 'utf8').split('\n').slice(0, 30).join('\n')
    expect(top).toContain('npx -y pnpm@12.21.0 demo')
    expect(top).toContain('npx -y pnpm@12.21.0 test')
  })
})

describe('top level', () => {
  it('has the folders and files that everybody expects, and no others', () => {
    const expected = [
      ...['packages', 'docker', 'scripts', 'test', 'docs', '.ci'],
      ...[
        'package.json',
        'pnpm-workspace.yaml',
        'pnpm-lock.yaml',
        'tsconfig.base.json',
        'tsconfig.json',
        'tsconfig.test.json',
      ],
      ...[
        'README.md',
        'ARCHITECTURE.md',
        'CHANGELOG.md',
        'CONTRIBUTING.md',
        'SECURITY.md',
        'LICENSE',
        'layers.json',
        'vitest.config.ts',
        'knip.json',
      ],
      ...['.gitattributes', '.github', '.gitignore', '.oxlintrc.json', '.oxfmtrc.json', '.dockerignore'],
    ]
    // The last two are where the README has a broker and a cluster keep their data.
    const ignored = new Set([
      ...['.git', 'node_modules', '.cache', '.pack', 'coverage', '.DS_Store'],
      ...['data', 'millrace-data'],
    ])
    const found = readdirSync(root).filter((name) => !ignored.has(name))
    for (const name of found) expect(expected, name).toContain(name)
  })
})
