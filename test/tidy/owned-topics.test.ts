/** The migration page must name every topic and group that the clients create, or a migration would leave it behind. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { filesBelow, root } from './sources.ts'

const CLIENT_PACKAGES = ['base', 'handlers', 'streams', 'producer-client', 'consumer-client']
/** A function that derives a name from that of a group or topic. */
const NAMING_FUNCTION = /^export function (\w+(?:Topic|TopicOf|Group))\((\w+: [^)]*)\): string \{/gm
const PLACEHOLDERS: Record<string, string> = { target: 'TOPIC', store: 'NAME', delayMs: 'DELAY' }

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const page = read('docs/operate/migrating.md')
const functions = CLIENT_PACKAGES.flatMap((name) => filesBelow(`packages/${name}/src`, '.ts')).flatMap(
  (path) =>
    [...read(path).matchAll(NAMING_FUNCTION)].map(([, name, parameters]) => ({ path, name, parameters })),
)

it('finds the functions that name topics', () => {
  expect(functions.length).toBeGreaterThanOrEqual(8)
})

it.each(functions)(
  'the migration page lists and copies what $name names',
  async ({ path, name, parameters }) => {
    const placeholders = [...parameters!.matchAll(/(\w+):/g)].map(
      ([, each]) => PLACEHOLDERS[each!] ?? each!.toUpperCase(),
    )
    const named: string = (await import(pathToFileURL(join(root, path)).href))[name!](...placeholders)
    expect(page).toContain(`\`${named}\``)
    const lists = [...page.matchAll(/^\w+->\w+\.topics=(.*)$/gm)].map(([, list]) =>
      list!.replaceAll(',', '|'),
    )
    const isCopied = !name!.endsWith('Group')
    expect(lists.map((list) => new RegExp(`^(?:${list})$`).test(named))).toEqual([isCopied, isCopied])
  },
)
