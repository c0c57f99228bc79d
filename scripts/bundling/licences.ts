/** Puts the licence of each bundled library into the file that has its code, so that every copy of the file carries it. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { OutputChunk } from 'rolldown'
import { manifestOf, withSlashes } from './packages.ts'

const LIBRARY_DIRECTORY = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/

/** @returns comments that minifiers keep. @throws if a library has no file `LICENSE` */
export function licencesOf({ moduleIds }: OutputChunk): string {
  const libraries = new Set(moduleIds.flatMap((id) => LIBRARY_DIRECTORY.exec(withSlashes(id))?.[0] ?? []))
  return Array.from(libraries, (library) => {
    const licence = readFileSync(join(library, 'LICENSE'), 'utf8')
    return `/*! Contains ${manifestOf(library).name}.\n${licence}*/\n`
  }).join('')
}
