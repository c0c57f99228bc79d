/** Keeps the logs of a namespace's pods until the next run. The kubelet deletes a log with its pod, but a hard link stays. */
import { globSync, linkSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { KUBERNETES_DATA } from '../rig/kubernetes.ts'

const KUBELET_LOGS = join(KUBERNETES_DATA, 'cluster-state/log/pods')
const COLLECT_MS = 1000
const LAST_LINES = 20

export class PodLogs {
  readonly #folder: string
  readonly #prefix: string

  constructor(name: string, namespace: string) {
    this.#folder = join(KUBERNETES_DATA, 'pod-logs', name)
    this.#prefix = `${namespace}_`
    rmSync(this.#folder, { recursive: true, force: true })
    mkdirSync(this.#folder, { recursive: true })
    setInterval(() => this.#collect(), COLLECT_MS).unref()
  }

  /** The path and the end of each log that has grown since then. */
  since(timeMs: number): string {
    this.#collect()
    return readdirSync(this.#folder)
      .map((name) => join(this.#folder, name))
      .filter((path) => statSync(path).mtimeMs >= timeMs)
      .flatMap((path) => [path, ...readFileSync(path, 'utf8').split('\n').slice(-LAST_LINES)])
      .join('\n')
  }

  #collect(): void {
    for (const path of globSync(`${this.#prefix}*/*/*.log`, { cwd: KUBELET_LOGS })) {
      try {
        linkSync(
          join(KUBELET_LOGS, path),
          join(this.#folder, path.slice(this.#prefix.length).replaceAll('/', '_')),
        )
      } catch (error) {
        // The log has its link already, or its pod has just gone.
        if (!['EEXIST', 'ENOENT'].includes((error as NodeJS.ErrnoException).code!)) throw error
      }
    }
  }
}
