/**
 * Collects the site's files by following links from docs/README.md. The manual links to files all over the repository,
 * so those become pages too, below `repository/`.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, extname, join } from 'node:path/posix'
import { anchorsOf, replaceLinks } from './markdown.ts'

const PICTURE = /\.(png|svg)$/

/** @returns content by path in the site. @throws if a link leads to no file or no heading */
export function siteFiles(root: string): Map<string, string | Buffer> {
  const files = new Map<string, string | Buffer>()
  const anchors = new Map<string, Set<string>>()
  const anchorLinks: { from: string; to: string; anchor: string }[] = []
  const dead: string[] = []
  // The loop also visits the paths that it adds.
  const paths = new Set(['docs/README.md'])
  for (const from of paths) {
    if (PICTURE.test(from)) {
      files.set(sitePath(from), readFileSync(join(root, from)))
      continue
    }
    const page = replaceLinks(pageOf(root, from), (file, anchor) => {
      let to = file === '' ? from : join(dirname(from), file, '.')
      if (existsSync(join(root, to, 'README.md'))) to = join(to, 'README.md')
      if (existsSync(join(root, to))) paths.add(to)
      else dead.push(`${from} links to ${to}`)
      if (anchor === undefined || !to.endsWith('.md')) return `/${sitePath(to)}`
      anchorLinks.push({ from, to, anchor })
      return `/${sitePath(to)}#${anchor}`
    })
    files.set(sitePath(from), page)
    anchors.set(from, anchorsOf(page))
  }
  for (const { from, to, anchor } of anchorLinks)
    if (anchors.get(to)?.has(anchor) === false) dead.push(`${from} links to ${to}#${anchor}`)
  if (dead.length > 0) throw new Error(`dead links:\n${dead.join('\n')}`)
  return files
}

function sitePath(path: string): string {
  // VitePress skips hidden folders, and takes a link to `name.ts` for a download.
  const place = (path.startsWith('docs/') ? path.slice('docs/'.length) : `repository/${path}`).replaceAll(
    /(?<=^|\/)\./g,
    '',
  )
  if (PICTURE.test(path)) return place
  return path.endsWith('.md') ? place.replace(/README\.md$/, 'index.md') : `${place.replaceAll('.', '-')}.md`
}

/** A source file is shown as code, and a folder as the list of its entries. */
function pageOf(root: string, path: string): string {
  const file = join(root, path)
  const text = statSync(file).isDirectory() ? readdirSync(file).join('\n') : readFileSync(file, 'utf8')
  if (path.endsWith('.md')) return text
  const fence = '`'.repeat(5)
  return `---\nsearch: false\n---\n\n# ${basename(path)}\n\n\`${path}\`\n\n${fence}${extname(path).slice(1)}\n${text.trimEnd()}\n${fence}\n`
}
