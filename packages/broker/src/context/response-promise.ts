import type { RequestContext } from '@millrace/net'
import { DeferredResponse } from '@millrace/protocol'
import type { ApiName, Handler, NoResponse, ResponseInputOf } from '@millrace/protocol'

/** Turns a handler's response into a promise. A slice always has a response, because splitting turns acks=0 into acks=1. */
export function toResponsePromise<N extends ApiName>(
  answer: ReturnType<Handler<N, RequestContext>>,
): Promise<ResponseInputOf<N>> {
  type HandlerResponse = ResponseInputOf<N> | NoResponse
  if (answer instanceof DeferredResponse) {
    return new Promise((resolve) =>
      (answer as DeferredResponse<HandlerResponse>).whenComplete((given) =>
        resolve(given as ResponseInputOf<N>),
      ),
    )
  }
  return Promise.resolve(answer as HandlerResponse | Promise<HandlerResponse>) as Promise<ResponseInputOf<N>>
}
