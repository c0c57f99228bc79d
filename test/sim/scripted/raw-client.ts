/** A machine with an admin client and bare requests, for scenarios that must choose the broker that they ask. */
import { Admin, Cluster } from '@millrace/client'
import type { SimNode } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'

interface Clients {
  readonly admin: Admin
  readonly cluster: Cluster
}

const CALL_MS = 60_000

export class RawClient {
  readonly #world: SimCluster['world']
  readonly #machine: SimNode
  #clients: Clients | null = null

  /** @param name the name of its machine */
  constructor({ world, bootstrap }: SimCluster, name: string, more: { readonly wire?: 'kafka' } = {}) {
    this.#world = world
    this.#machine = world.addNode(name)
    this.#machine.start((env) => {
      const options = { bootstrap, clientId: name, env, allowAutoTopicCreation: false, ...more }
      this.#clients = { admin: new Admin(options), cluster: new Cluster(options) }
    })
    world.runFor(1)
  }

  /** @returns a function that waits for the result */
  begin<T>(task: (clients: Clients) => Promise<T>): () => T {
    const wait = this.#world.startTask(this.#machine, () => task(this.#clients!))
    return () => wait(CALL_MS)
  }

  perform<T>(task: (clients: Clients) => Promise<T>): T {
    return this.begin(task)()
  }
}
