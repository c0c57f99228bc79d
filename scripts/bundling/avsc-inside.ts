/**
 * Puts the part of avsc that we use into our ES modules. avsc loads Node's modules by `require`, which throws once esbuild
 * has bundled an application as an ES module.
 */
import { createRequire } from 'node:module'
import type { Plugin } from 'rolldown'
import { withSlashes } from './packages.ts'

const IMPORT = "import avsc from 'avsc'"

export const avscInside: Plugin = {
  name: 'avsc-inside',
  transform: {
    filter: { id: /avsc/ },
    handler(code, id) {
      if (withSlashes(id).includes('/node_modules/avsc/'))
        return code.replaceAll(/\brequire\('(\w+)'\)/g, "process.getBuiltinModule('node:$1')")
      if (!code.includes(IMPORT)) return null
      // `id` may be in a copy outside the repository, where no library is installed.
      const file = createRequire(new URL('../../packages/schemas/', import.meta.url)).resolve(
        'avsc/lib/types.js',
      )
      return code.replace(IMPORT, () => `import avsc from ${JSON.stringify(file)}`)
    },
  },
}
