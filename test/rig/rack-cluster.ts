/** Three brokers, each in its own rack: `rack-1` to `rack-3`. Their metrics tell which of them served the consumers. */
import { Cluster, type ClusterOptions } from './cluster.ts'
import { freePort } from './free-port.ts'

export const BYTES_OUT = 'kafka_server_brokertopicmetrics_bytesout_total'
export const FOLLOWER_BYTES_OUT = 'millrace_follower_read_bytes_total'

export interface RackCluster extends AsyncDisposable {
  readonly cluster: Cluster
  /** @returns a broker's counter for one topic */
  counter(broker: number, metric: string, topic: string): Promise<number>
}

export async function startRackCluster(options: ClusterOptions = {}): Promise<RackCluster> {
  const addresses = new Map<number, string>()
  for (const id of [1, 2, 3]) addresses.set(id, `127.0.0.1:${await freePort()}`)
  const ownSettings = new Map(
    [...addresses].map(([id, address]) => [id, { 'broker.rack': `rack-${id}`, 'http.listeners': address }]),
  )
  const cluster = await Cluster.start({ controllers: 1, ...options, ownSettings })
  return {
    cluster,
    async counter(broker, metric, topic) {
      const page = await (await fetch(`http://${addresses.get(broker)}/metrics`)).text()
      const name = `${metric}{topic="${topic}"} `
      const line = page.split('\n').find((each) => each.startsWith(name))
      if (line === undefined) throw new Error(`broker ${broker} has no ${name}`)
      return Number(line.slice(name.length))
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}
