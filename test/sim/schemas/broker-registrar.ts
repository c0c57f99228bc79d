import { nodeId, seededRng } from '@millrace/base'
import type { Cluster } from '@millrace/client'
import { Registrar, type RegistryCall } from '../../rig/registry/registrar.ts'
import type { RegistryBook } from '../../rig/registry/registry-book.ts'
import { unlessFailed } from '../../rig/transactions/transactor.ts'

/** A client that asks only this broker. `callRegistry` would choose one itself. */
export function brokerRegistrar(book: RegistryBook, client: Cluster, id: number): Registrar {
  const call: RegistryCall = async (request) => {
    if (client.metadata.broker(nodeId(id)) === undefined) await client.refresh()
    const broker = client.metadata.broker(nodeId(id))
    if (broker === undefined) return null
    const { status, body } = await client.request(broker, 'SchemaRegistry', {
      ...request,
      body: Buffer.from(request.body),
    })
    return { status, body: body.toString() }
  }
  return new Registrar(book, (request) => unlessFailed(call(request)), seededRng(id))
}
