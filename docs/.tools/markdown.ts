/** Markdown by GitHub's rules, for the site, the generated pages and the check of links. */

export const GENERATED = '<!-- Do not edit: `pnpm docs:generate` writes this page from the source. -->'

const FENCED = /^ *(`{3,})[\s\S]*?^ *\1/gm

/** The anchor of the first heading with this text. */
export function slugOf(heading: string): string {
  return heading
    .trim()
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(/\s/g, '-')
}

/** Adds a heading's anchor to those of its page. A repeated heading gets a number. */
export function addAnchor(anchors: Set<string>, heading: string): string {
  const slug = slugOf(heading)
  let anchor = slug
  for (let count = 1; anchors.has(anchor); count++) anchor = `${slug}-${count}`
  anchors.add(anchor)
  return anchor
}

export function anchorsOf(page: string): Set<string> {
  const anchors = new Set<string>()
  for (const [, heading] of page.replaceAll(FENCED, '').matchAll(/^#+ (.*)$/gm)) addAnchor(anchors, heading!)
  return anchors
}

export interface CodeBlock {
  readonly language: string
  /** The line of the page on which the code begins, from 1. */
  readonly line: number
  readonly code: string
}

export function codeBlocksOf(page: string): CodeBlock[] {
  return Array.from(page.matchAll(FENCED), ({ 0: text, 1: fence, index }) => {
    const [opening, ...lines] = text.split('\n')
    return {
      language: opening!.trim().slice(fence!.length).split(' ')[0]!,
      line: page.slice(0, index).split('\n').length + 1,
      code: `${lines.slice(0, -1).join('\n')}\n`,
    }
  })
}

/** Replaces the target of every relative link and picture outside code. `file` is empty for a link within the page. */
export function replaceLinks(
  page: string,
  replace: (file: string, anchor: string | undefined) => string,
): string {
  const codeOrLink = new RegExp(`${FENCED.source}|\`[^\`]*\`|\\]\\((?![a-z]+:)([^)\\s]+)\\)`, 'gm')
  return page.replaceAll(codeOrLink, (text, _fence, target: string | undefined) => {
    if (target === undefined) return text
    const [file, anchor] = target.split('#')
    return `](${replace(file!, anchor)})`
  })
}

export interface Section {
  readonly text: string
  readonly items: { readonly text: string; readonly link: string; readonly about: string }[]
}

/** Reads an index: under each `##` heading is a table, and each row has a link and a summary. */
export function sectionsOf(index: string): Section[] {
  return index
    .split(/^## /m)
    .slice(1)
    .map((part) => ({
      text: part.slice(0, part.indexOf('\n')),
      items: [...part.matchAll(/^\| \[(.+?)\]\((.+?)\) \| (.*) \|/gm)].map(([, text, link, about]) => ({
        text: text!.replaceAll('`', ''),
        link: link!,
        about: about!,
      })),
    }))
}

export function table(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const line = (cells: readonly (string | number)[]): string =>
    `| ${cells.map((cell) => String(cell).replaceAll('|', '\\|').replaceAll(/\s+/g, ' ').trim()).join(' | ')} |`
  return [line(head), `${'|---'.repeat(head.length)}|`, ...rows.map(line)].join('\n')
}
