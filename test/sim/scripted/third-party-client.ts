/** Sends bare requests under the name of another client library, so that the broker applies that library's workarounds. */
import type { NodeId } from '@millrace/base'
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from './raw-client.ts'

type Software = RequestInputOf<'ApiVersions'>

export const OLD_FRANZ_GO: Software = { clientSoftwareName: 'kgo', clientSoftwareVersion: 'v1.21.5' }

export class ThirdPartyClient {
  readonly #client: RawClient
  readonly #software: Software

  /** @param name the name of its machine */
  constructor(cluster: SimCluster, name: string, software: Software) {
    this.#client = new RawClient(cluster, name, { wire: 'kafka' })
    this.#software = software
    this.#client.perform((client) => client.cluster.refresh([]))
  }

  ask<Name extends ApiName>(brokerId: number, api: Name, body: RequestInputOf<Name>): ResponseOf<Name> {
    return this.#client.perform(async ({ cluster }) => {
      const broker = cluster.metadata.broker(brokerId as NodeId)!
      // A connection has the name from its latest ApiVersions request.
      await cluster.request(broker, 'ApiVersions', this.#software)
      return cluster.request(broker, api, body)
    })
  }
}
