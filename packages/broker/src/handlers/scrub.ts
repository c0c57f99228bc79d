/** Scrub v0: the node's main thread responds. The shard adds the demoted brokers, which may be unable to report themselves. */
import type { RequestContext } from '@millrace/net'
import { brokerFaultText, type Handler } from '@millrace/protocol'
import type { SupervisorCalls } from '../shard/shard-control.ts'
import type { ClusterView } from '../view/cluster-view.ts'

export function scrubHandler({
  scrub,
  cluster,
}: Pick<SupervisorCalls, 'scrub'> & { readonly cluster: ClusterView }): Handler<'Scrub', RequestContext> {
  return async (request) => ({
    ...(await scrub(request)),
    demoted: [...cluster.demoted].map(([nodeId, fault]) => ({ nodeId, reason: brokerFaultText(fault) })),
  })
}
