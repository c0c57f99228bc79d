/** Moves partitions between a broker's shards around the requests of a connection. The broker runs movable-broker.ts. */
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { RawConnection } from './raw-connection.ts'

export const MOVABLE_BROKER = join(import.meta.dirname, 'movable-broker.ts')
export const MOVABLE_SHARDS = { shards: -1, 'shards.max': 3 } as const

const WAITING_APIS = new Set(['Fetch', 'ShareFetch'])

export class PartitionMoves {
  /** How many partitions have moved. */
  count = 0
  /** One move runs at a time, so requests leave in the order in which they were made. */
  #last: Promise<unknown> = Promise.resolve()

  /** The partitions of `topics`, and those of the coordinators, move before each request, and again while a fetch waits. */
  surround(connection: RawConnection, pid: number, topics: readonly string[]): RawConnection {
    const request = connection.request.bind(connection)
    connection.request = async (api, version, body) => {
      await this.#move(pid, topics)
      const response = request(api, version, body)
      await Promise.all([response, WAITING_APIS.has(api) ? this.#move(pid, topics) : null])
      return response
    }
    return connection
  }

  #move(pid: number, topics: readonly string[]): Promise<unknown> {
    return (this.#last = this.#last.then(async () => {
      const moved = await text(connect(`\0millrace-moves-${pid}`).end(JSON.stringify(topics)))
      this.count += Number(moved)
    }))
  }
}
