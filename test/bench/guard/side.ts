/** One of the two builds that the guard compares, with the servers that its loads share. Each starts at its first use. */
import { join } from 'node:path'
import { startTarget, type Target } from '../cluster-target.ts'

/** The processes that a slowdown can be planted in. */
export const PLANTS = ['broker', 'cluster', 'clients'] as const
export type Plant = (typeof PLANTS)[number]

export interface Build {
  /** Default: this checkout */
  readonly commit?: string
  readonly plant?: Plant | undefined
}

export class Side implements AsyncDisposable {
  readonly build: Build
  /** What is disposed of with the side. */
  readonly resources = new AsyncDisposableStack()
  #broker: Target | undefined
  #cluster: Target | undefined

  constructor(build: Build) {
    this.build = build
  }

  /** A single broker that leaves the flush to the system. */
  async broker(): Promise<Target> {
    return (this.#broker ??= await this.#start('millrace', 1, this.preloadsOf('broker')))
  }

  /** Three controllers and three brokers that flush before they acknowledge. */
  async cluster(): Promise<Target> {
    return (this.#cluster ??= await this.#start('millrace-commit', 3, this.preloadsOf('cluster')))
  }

  preloadsOf(processes: Plant): string[] {
    return this.build.plant === processes ? [join(import.meta.dirname, 'planted-slowdown.ts')] : []
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.resources.disposeAsync()
  }

  async #start(system: string, brokers: 1 | 3, preloads: readonly string[]): Promise<Target> {
    const name = this.build.commit === undefined ? system : `${system}@${this.build.commit}`
    return this.resources.use(await startTarget(name, { brokers, preloads }))
  }
}
