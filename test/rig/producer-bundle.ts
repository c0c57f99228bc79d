/** A minimal producer, bundled as an application would bundle it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { install, LIKE_NPM, run } from './installed-packages.ts'

/** The packages that export `Producer`. */
export const PRODUCER_PACKAGES = ['millrace', '@millrace/producer-client'] as const

/** Installs esbuild and `PRODUCER_PACKAGES`. @param tarballs from `pack` */
export async function installProducers(
  folder: string,
  tarballs: ReadonlyMap<string, string>,
  ...more: string[]
): Promise<void> {
  const ours = PRODUCER_PACKAGES.map((name) => `file:${tarballs.get(name)}`)
  await install(folder, 'pnpm', [...ours, 'esbuild@0.28.2', ...more, ...LIKE_NPM])
}

export function minimalProducer(name: string): string {
  return `import { Producer } from '${name}'
const producer = new Producer({ bootstrap: process.argv[2] })
await producer.send('flights', { value: 'SFO' })
await producer.close()`
}

/** Makes one minified file, which also holds whatever the program could load later. @returns its path and text */
export async function bundleProgram(
  folder: string,
  program: string,
  format: 'esm' | 'cjs' = 'esm',
): Promise<{ file: string; code: string }> {
  const file = join(folder, format === 'esm' ? 'bundle.mjs' : 'bundle.cjs')
  writeFileSync(join(folder, 'program.js'), program)
  const flags = ['--bundle', '--minify', '--platform=node', `--format=${format}`, `--outfile=${file}`]
  await run(join(folder, 'node_modules/.bin/esbuild'), ['program.js', ...flags], { cwd: folder })
  return { file, code: readFileSync(file, 'utf8') }
}
