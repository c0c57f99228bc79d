/**
 * Merges the chunks that a node loads at its start. The bundler makes a chunk for each set of commands that share code, so
 * a broker's two threads would load 170 files, and Node needs about a millisecond for each.
 *
 * Invariant: chunks are merged only if the same starts need them. So none of these starts loads more code for it, and
 * the merged chunks don't import each other in a circle.
 */
import type { OutputChunk } from 'rolldown'
import { withSlashes } from './packages.ts'

/** The prefix of the merged chunks' names. */
export const START_CHUNK = 'start-'

/** Each start is given by the modules that it begins with. */
const NODE_STARTS = {
  node: /\/server\/dist\/run-node\.js$/,
  shard: /\/shard\.worker\.js$/,
}
const OTHER_STARTS = {
  main: /\/cli\/dist\/(main|index)\.js$/,
  embedded: /\/server\/dist\/(server|cluster-addresses|config\/load-config)\.js$/,
  producer: /\/producer-client\/dist\/producer\.js$/,
  apis: /\/api-list\.js\?other$/,
  program: /\/cli\/dist\/(program\/program|commands\/broker)\.js$|\/server\/dist\/shard-workers\.js$/,
  client: /\/cli\/dist\/commands\/(produce|consume|topic-\w+|dev)\.js$|\/connection\/\w+-session\.js$/,
  job: /\.job\.js$/,
}

/** @param chunks the program as the bundler splits it. @returns the name of the merged chunk, by module */
export function startChunks(chunks: readonly OutputChunk[]): Map<string, string> {
  const starts = Object.entries({ ...NODE_STARTS, ...OTHER_STARTS }).map(([name, first]) => ({
    name,
    loaded: loadedWith(chunksWith(first, chunks), chunks),
  }))
  const names = new Map<string, string>()
  for (const chunk of chunks) {
    const users = starts.filter(({ loaded }) => loaded.has(chunk)).map(({ name }) => name)
    if (!users.some((name) => name in NODE_STARTS)) continue
    // A thread's entry starts its work when it is loaded, so nothing else may come to import it.
    for (const id of chunk.moduleIds)
      if (!id.endsWith('.worker.js')) names.set(id, START_CHUNK + users.join('-'))
  }
  return names
}

export function chunksWith(module: RegExp, chunks: readonly OutputChunk[]): OutputChunk[] {
  const found = chunks.filter(({ moduleIds }) => moduleIds.some((id) => module.test(withSlashes(id))))
  if (found.length === 0) throw new Error(`the program has no module that matches ${module}`)
  return found
}

/** @returns `first`, and what they import statically, all the way down */
export function loadedWith(first: readonly OutputChunk[], chunks: readonly OutputChunk[]): Set<OutputChunk> {
  const loaded = new Set(first)
  for (const { imports } of loaded)
    for (const chunk of chunks) if (imports.includes(chunk.fileName)) loaded.add(chunk)
  return loaded
}
