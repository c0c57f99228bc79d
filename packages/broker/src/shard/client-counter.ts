/**
 * Applies `max.connections` and `max.connections.per.ip` to all shards together, if they are set. Their defaults only protect each
 * thread's heap, which the shard's own `ConnectionQuota` does.
 */
import type { ClientCounter } from '@millrace/net'
import type { ShardContext } from '../context/shard-context.ts'

const ALL = 'connections'

export function brokerClientCounter({
  config,
  counts,
}: Pick<ShardContext, 'config' | 'counts'>): ClientCounter {
  const { staticEntries } = config
  const { connectionsMax = Infinity, connectionsPerIpMax = Infinity } = config.limits
  const totalMax = staticEntries.has('max.connections') ? connectionsMax : Infinity
  const perIpMax = staticEntries.has('max.connections.per.ip') ? connectionsPerIpMax : Infinity
  return {
    tryAdd(ip) {
      if (!counts.tryAdd(ALL, totalMax)) return false
      if (counts.tryAdd(`${ALL} from ${ip}`, perIpMax)) return true
      counts.remove(ALL)
      return false
    },
    remove(ip) {
      counts.remove(ALL)
      counts.remove(`${ALL} from ${ip}`)
    },
  }
}
