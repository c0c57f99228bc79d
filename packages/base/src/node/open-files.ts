/** How many files and sockets this process may have open at once. */
import { readFileSync } from 'node:fs'

/** Used on systems without `/proc`. macOS and Windows allow a process about this many. */
const FALLBACK = 8192

/**
 * Returns the current soft limit. Node already raises it to the hard limit at start. Only the operator can raise the
 * hard limit (`ulimit -Hn`, `LimitNOFILE=`, `docker run --ulimit nofile=`).
 */
export function openFilesMax(): number {
  if (process.platform !== 'linux') return FALLBACK
  const soft = /^Max open files +(?<soft>\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.groups?.[
    'soft'
  ]
  return soft === undefined ? FALLBACK : Number(soft)
}
