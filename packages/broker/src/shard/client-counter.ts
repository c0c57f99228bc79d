/** Applies `max.connections` and `max.connections.per.ip` to all shards together. */
import type { ClientCounter } from '@millrace/net'
import type { ShardContext } from '../context/shard-context.ts'

const ALL = 'connections'

export function brokerClientCounter({ config, counts }: ShardContext): ClientCounter {
  const { connectionsMax = Infinity, connectionsPerIpMax = Infinity } = config.limits
  return {
    tryAdd({ ip, principal }) {
      if (!counts.tryAdd(ALL, principal, connectionsMax)) return false
      if (counts.tryAdd(`${ALL} from ${ip}`, principal, connectionsPerIpMax)) return true
      counts.remove(ALL, principal)
      return false
    },
    remove({ ip, principal }) {
      counts.remove(ALL, principal)
      counts.remove(`${ALL} from ${ip}`, principal)
    },
  }
}
