/**
 * Keeps the APIs that a producer never calls out of its bundle. No bundler can do that by itself, because requests look their
 * API up by name, in one table. So the table keeps only the APIs whose names are strings in the producer's code.
 *
 * In `millrace`, consumers and servers share that table with the producer. There the other APIs are a chunk of their own.
 * Invariant: every chunk that can reach the table, and that the producer doesn't load, completes the table before it runs.
 */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { OutputChunk, Plugin } from 'rolldown'
import { membersOf, without } from './members.ts'
import { chunksWith, loadedWith } from './start-chunks.ts'

const API_LIST = /\/protocol\/dist\/api-list\.js$/
/** The module id and the entry name of the chunk with the other APIs. */
export const OTHER_APIS = 'other-apis'

/** @param producerCode the producer, bundled with an empty table */
export function isNamedIn(producerCode: string): (api: string) => boolean {
  return (api) => producerCode.includes(`"${api}"`)
}

/** Removes the other APIs from the table, and provides the module `OTHER_APIS`, which adds them again. */
export function onlyApis(isKept: (api: string) => boolean, ours: ReadonlyMap<string, string>): Plugin {
  const dist = dirname(ours.get('@millrace/protocol')!)
  const list = join(dist, 'api-list.js')
  const otherList = `${list}?other`
  const listOf = (isListed: (api: string) => boolean): string => {
    const code = readFileSync(list, 'utf8')
    return without(
      code,
      membersOf(list, code).filter(({ name }) => name !== undefined && !isListed(name)),
    )
  }
  const modules = new Map([
    [list, listOf(isKept)],
    [otherList, listOf((api) => !isKept(api))],
    [
      OTHER_APIS,
      `import { addApis } from ${JSON.stringify(join(dist, 'api-index.js'))}
import { apis } from ${JSON.stringify(otherList)}
let isAdded = false
export function addOtherApis() {
  if (!isAdded) addApis(apis)
  isAdded = true
}`,
    ],
  ])
  return {
    name: 'only-apis',
    resolveId: { order: 'pre', filter: { id: /^other-apis$|\?other$/ }, handler: (id) => id },
    load: { filter: { id: /^other-apis$|\/api-list\.js/ }, handler: (id) => modules.get(id) },
  }
}

/**
 * It is a call, because an application's bundler drops an import without names from a package without side effects.
 * @returns the first statements of those chunks that must complete the table, by file name
 */
export function tableCompletions(chunks: readonly OutputChunk[]): Map<string, string> {
  const loadedBy = (entry: string): Set<OutputChunk> =>
    loadedWith(
      chunks.filter(({ name, isEntry }) => isEntry && name === entry),
      chunks,
    )
  const exempt = new Set([...loadedBy('producer'), ...loadedBy(OTHER_APIS)])
  const [table] = chunksWith(API_LIST, chunks)
  // The library's entry only re-exports, and every application's bundle contains it.
  const users = chunks.filter(
    (chunk) => !exempt.has(chunk) && chunk.fileName !== 'index.js' && loadedWith([chunk], chunks).has(table!),
  )
  const statements = `import { addOtherApis } from "./${OTHER_APIS}.js";\naddOtherApis();\n`
  return new Map(users.map(({ fileName }) => [fileName, statements]))
}
