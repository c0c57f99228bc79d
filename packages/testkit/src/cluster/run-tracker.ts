/** Collects the runs with event time that this process creates while a cluster is open. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { RUN_CHANNEL } from '@millrace/base'
import type { ObservedRun, RunObservation } from '@millrace/base'

export interface GroupRun extends RunObservation {
  readonly group: string
}

export class RunTracker {
  readonly #runs = new Set<ObservedRun>()

  constructor() {
    subscribe(RUN_CHANNEL, this.#onRun)
  }

  /** The runs that have not ended, and are connected to this cluster or to none yet. */
  runsOf(clusterId: string | null): GroupRun[] {
    return [...this.#runs].flatMap((run) => {
      const observed = run.observe()
      if (observed !== null && (observed.clusterId ?? clusterId) === clusterId)
        return { ...observed, group: run.group }
      this.#runs.delete(run)
      return []
    })
  }

  close(): void {
    unsubscribe(RUN_CHANNEL, this.#onRun)
  }

  readonly #onRun = (run: unknown): void => void this.#runs.add(run as ObservedRun)
}
