import { readFileSync } from 'node:fs'

const TICKS_PER_SECOND = 100

/** @returns the CPU time of the child processes that have ended, and of their children; null unless this is Linux */
export function childrenCpuSeconds(): number | null {
  if (process.platform !== 'linux') return null
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ')
  const [user, system] = fields.slice(13, 15)
  return (Number(user) + Number(system)) / TICKS_PER_SECOND
}
