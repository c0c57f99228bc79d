/** Reads Linux's /proc. */
import { globSync, readFileSync, readlinkSync } from 'node:fs'

/** The local address 127.0.0.1 and its port, the state LISTEN, and the socket's inode. */
const LISTENER = /^ *\d+: 0100007F:(\w{4}) \S+ 0A(?: +\S+){5} +(\d+)/gm

/** The ports of 127.0.0.1 on which a process listens; none if it has ended. */
export function listeningPorts(pid: number): Set<number> {
  const opened = new Set(globSync(`/proc/${pid}/fd/*`).map(targetOf))
  const listeners = [...readFileSync('/proc/net/tcp', 'latin1').matchAll(LISTENER)]
  return new Set(
    listeners
      .filter(([, , inode]) => opened.has(`socket:[${inode}]`))
      .map(([, port]) => Number.parseInt(port!, 16)),
  )
}

function targetOf(descriptor: string): string | null {
  try {
    return readlinkSync(descriptor)
  } catch (error) {
    // The process has closed the descriptor, or is ending.
    if (['ENOENT', 'ESRCH', 'EACCES'].includes((error as NodeJS.ErrnoException).code!)) return null
    throw error
  }
}
