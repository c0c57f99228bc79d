/**
 * An `import` of one of Node's modules runs all its lazy getters, and so loads streams, Web Crypto and more into each thread.
 * That costs a broker a megabyte. `process.getBuiltinModule` loads only what is used.
 */
const IMPORT = /^import ([\w$]+)?(?:, )?(\{.*\})? from ("node:(?:crypto|fs|net|util)");$/gm

/**
 * @param code a chunk as the bundler writes it, with each import on one line at the top
 * @param nodeCheck goes first, because Node 18 lacks that function and must say that it is too old
 */
export function withRequiredBuiltins(code: string, nodeCheck: string): string {
  const changed = code.replaceAll(IMPORT, (_line, whole?: string, names?: string, module?: string) =>
    [whole, names?.replaceAll(' as ', ': ')]
      .filter((target) => target !== undefined)
      .map((target) => `const ${target} = process.getBuiltinModule(${module});`)
      .join(' '),
  )
  return changed === code ? code : `${nodeCheck}\n${changed}`
}
