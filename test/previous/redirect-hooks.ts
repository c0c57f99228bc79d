/**
 * Preloaded by every process of a release's tests: gives them the installed tarballs wherever they import a public export or
 * start the command line. Imports within the release's product are left alone, so its fake brokers stay consistent.
 */
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { isProduct, type RedirectSettings } from './redirects.ts'

const { checkout, application, tarballs, entries, modules } = JSON.parse(
  readFileSync(process.env['REDIRECTS']!, 'utf8'),
) as RedirectSettings
const urlOf = (...path: string[]): string => pathToFileURL(join(...path)).href
const CHECKOUT = urlOf(checkout, '/')
const MAIN = urlOf(checkout, 'packages/cli/src/main.ts')
const IN_APPLICATION = urlOf(application, 'package.json')
const FACADE = '?redirected'

/** By URL, the statements that replace some of a module's exports. */
const replacements = new Map([
  // Some tests install tarballs themselves.
  [
    urlOf(checkout, 'test/rig/installed-packages.ts'),
    `export const pack = () => new Map(${JSON.stringify(Object.entries(tarballs))})`,
  ],
  ...Object.entries(modules).map(([module, exports]) => {
    const lines = Object.entries(exports).map(
      ([as, { name, from }]) => `export { ${name} as ${as} } from '${from}'`,
    )
    return [urlOf(module), lines.join('\n')] as const
  }),
])

function isOfProduct(url: string): boolean {
  return url.startsWith(CHECKOUT) && isProduct(relative(checkout, fileURLToPath(url)))
}

registerHooks({
  resolve(specifier, context, next) {
    const { parentURL = '' } = context
    const installed = (name: string) => next(name, { ...context, parentURL: IN_APPLICATION })
    if (parentURL.endsWith(FACADE))
      return specifier.startsWith('file:') ? next(specifier, context) : installed(specifier)
    const resolved = next(specifier, context)
    if (!resolved.url.startsWith(CHECKOUT) || isOfProduct(parentURL)) return resolved
    if (resolved.url === MAIN) return installed('./node_modules/millrace/dist/main.js')
    const name = entries[fileURLToPath(resolved.url)]
    if (name !== undefined) return installed(name)
    return replacements.get(resolved.url) ? { url: resolved.url + FACADE, format: 'module' } : resolved
  },
  load(url, context, next) {
    if (!url.endsWith(FACADE)) return next(url, context)
    const own = url.slice(0, -FACADE.length)
    const source = `export * from ${JSON.stringify(own)}\n${replacements.get(own)}`
    return { format: 'module', source, shortCircuit: true }
  },
})
