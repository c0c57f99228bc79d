/**
 * Scrub v0: forwards the request to the main thread. Adds the list of demoted brokers to the response, because those brokers may
 * be unable to report their own faults.
 */
import type { RequestContext } from '@millrace/net'
import { describeBrokerFault, type Handler } from '@millrace/protocol'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ClusterView } from '../view/cluster-view.ts'

export function scrubHandler({
  scrub,
  cluster,
}: Pick<SupervisorCalls, 'scrub'> & { readonly cluster: ClusterView }): Handler<'Scrub', RequestContext> {
  return async (request) => ({
    ...(await scrub(request)),
    demoted: [...cluster.demoted].map(([nodeId, fault]) => ({ nodeId, reason: describeBrokerFault(fault) })),
  })
}
