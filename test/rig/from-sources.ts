/** Node's arguments that run a program of this repository from its sources. */
export const FROM_SOURCES: readonly string[] = [
  '--conditions=source',
  `--import=${new URL('quick-resolve.ts', import.meta.url).href}`,
]
