/**
 * An `import` of one of Node's modules runs all its lazy getters, and so loads streams, Web Crypto and more into each thread.
 * That costs a broker a megabyte. `require` loads only what is used.
 */
const IMPORT = /^import ([\w$]+)?(?:, )?(\{.*\})? from ("node:(?:crypto|fs|net|util)");$/gm
/** Not `process.getBuiltinModule`, because Node 18 must get as far as saying that it is too old. */
const PRELUDE = `import { createRequire as __createRequire } from "node:module";
const __builtin = __createRequire(process.execPath);
`

/** @param code a chunk as the bundler writes it, with each import on one line at the top */
export function withRequiredBuiltins(code: string): string {
  const changed = code.replaceAll(IMPORT, (_line, whole?: string, names?: string, module?: string) =>
    [whole, names?.replaceAll(' as ', ': ')]
      .filter((target) => target !== undefined)
      .map((target) => `const ${target} = __builtin(${module});`)
      .join(' '),
  )
  return changed === code ? code : PRELUDE + changed
}
