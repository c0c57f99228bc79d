/**
 * Runs one of the programs of packages/examples, or the README's. With `--serve`, the shop runs until Ctrl-C.
 *
 *   pnpm example NAME [--serve]
 */
import { readdirSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { refuseArguments, scriptArguments } from '../test/rig/script-arguments.ts'

const sources = new URL('../packages/examples/src/', import.meta.url)
const names = readdirSync(sources)
  .map((file) => file.replace(/\.ts$/, ''))
  .filter((name) => !['bar', 'cluster', 'flights'].includes(name))
  .concat('readme')
const { positionals, values } = scriptArguments(import.meta.filename, {
  allowPositionals: true,
  options: { serve: { type: 'boolean', default: false } },
})
const [name = ''] = positionals
if (!names.includes(name)) {
  console.error(`Which example? There are ${names.join(', ')}.`)
  process.exit(2)
}
if (values.serve && name !== 'shop')
  refuseArguments(import.meta.filename, 'only the example shop has --serve')
if (name === 'readme') await runReadme()
else if (values.serve) await serveShop()
else {
  const exported = (await import(new URL(`${name}.ts`, sources).href)) as Record<string, () => Promise<void>>
  await exported[name.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase())]!()
}

async function serveShop(): Promise<void> {
  const { shop } = await import('../packages/examples/src/shop.ts')
  const stop = new AbortController()
  // pnpm passes a Ctrl-C on, so the signal can come twice.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => stop.abort())
  await shop(console.log, stop.signal)
}

/** Loads the README's code block as a module, so that no copy of it is needed. */
async function runReadme(): Promise<void> {
  const readme = new URL('../README.md', import.meta.url)
  const source = /^```ts\r?\n(.*?)^```$/ms.exec(readFileSync(readme, 'utf8'))![1]!
  const hooks = registerHooks({
    load(url, context, next) {
      if (url !== readme.href) return next(url, context)
      hooks.deregister()
      return { format: 'module-typescript', source, shortCircuit: true }
    },
  })
  await import(readme.href)
}
