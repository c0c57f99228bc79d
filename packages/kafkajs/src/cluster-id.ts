/** Tracers put the cluster's id on their spans. The published package's hook files (scripts/bundling) read it here. */
const CLUSTER_ID = Symbol.for('millrace.kafkajs.clusterId')

/** @param read returns null while the client is not connected */
export function withClusterId<Client extends object>(read: () => string | null, client: Client): Client {
  return Object.defineProperty(client, CLUSTER_ID, { value: read })
}
