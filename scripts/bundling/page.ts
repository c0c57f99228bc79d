/** Pages that packages serve to browsers: `dist/page/main.js` becomes one small file with all its modules in it. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { rolldown } from 'rolldown'
import { licencesOf } from './licences.ts'

const MAIN = 'page/main.js'

/** The libraries that are bundled into a page. The published command line does not depend on them. */
export const PAGE_LIBRARIES: readonly string[] = ['preact']

/** @returns text by file name; nothing for a package without a page */
export async function bundlePage(folder: string): Promise<Map<string, string>> {
  const input = join(folder, 'dist', MAIN)
  if (!existsSync(input)) return new Map()
  // `folder` may be a copy outside the repository, where no library is installed.
  const alias = Object.fromEntries(
    PAGE_LIBRARIES.map((name) => [name, fileURLToPath(import.meta.resolve(name))]),
  )
  const build = await rolldown({ input, platform: 'browser', resolve: { alias } })
  const { output } = await build.generate({ format: 'esm', minify: true })
  await build.close()
  const [file, ...others] = output
  if (others.length > 0) throw new Error(`${input} has become several files`)
  return new Map([[MAIN, licencesOf(file) + file.code]])
}
