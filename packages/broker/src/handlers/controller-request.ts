/**
 * Forwards metadata changes and quorum requests to the controller. Answers once every shard of this broker has applied the
 * result.
 */
import type { RequestContext } from '@millrace/net'
import type { Handler } from '@millrace/protocol'
import type { ControllerChannel, ForwardedApi } from '../controller-channel.ts'

export function controllerHandler<N extends ForwardedApi>(
  api: N,
  controller: ControllerChannel<ForwardedApi>,
): Handler<N, RequestContext> {
  return (request, { requester }) => controller.request(api, request, requester)
}
