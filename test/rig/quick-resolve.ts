/**
 * Halves the time that a process or thread takes to load the sources. Node asks the file system about every import
 * anew, and a shard alone has thousands. `FROM_SOURCES` preloads this file.
 */
import { registerHooks, type ResolveFnOutput } from 'node:module'

const PACKAGES = new URL('../../packages/', import.meta.url).href

/** The key has the importing package, so that an undeclared dependency is still missing. */
const known = new Map<string, ResolveFnOutput>()

registerHooks({
  resolve(specifier, context, next) {
    const { parentURL = '', conditions } = context
    if (!parentURL.startsWith(PACKAGES) || !parentURL.endsWith('.ts')) return next(specifier, context)
    if (specifier.startsWith('.') && specifier.endsWith('.ts'))
      return { url: new URL(specifier, parentURL).href, format: 'module-typescript', shortCircuit: true }
    if (!specifier.startsWith('@millrace/') || !conditions.includes('import')) return next(specifier, context)
    const key = `${parentURL.slice(0, parentURL.indexOf('/', PACKAGES.length))} ${specifier}`
    if (!known.has(key)) known.set(key, { ...next(specifier, context), shortCircuit: true })
    return known.get(key)!
  },
})
