/** Looks up the declared APIs by name, by key or by serving component, and derives their request and response types. */
import { apiNameOf, apiNames } from './api-index.ts'
import { apis } from './api-list.ts'
import type {
  Api,
  RequestArrival,
  Rejection,
  RequestBody,
  RequestInput,
  ResponseBody,
  ResponseInput,
} from './schema/define-api.ts'
import { fillDefaults } from './schema/default-value.ts'
import type { PermissionRules } from './schema/permission-rules.ts'
import type { AclAction } from './schema/resource.ts'
import type { ListenerType, Route, ServedBy } from './schema/route.ts'

export { apiNameOf, apiNames, apis }

type Apis = typeof apis
export type ApiName = keyof Apis

type ServingComponent<Listener extends ListenerType> = NonNullable<ServedBy[Listener]>

/** The APIs that are served on one kind of listener, optionally only by one part of the node. */
export type ApiNameOn<
  Listener extends ListenerType,
  By extends ServingComponent<Listener> = ServingComponent<Listener>,
> = {
  [N in ApiName]: Apis[N]['servedBy'] extends Record<Listener, By> ? N : never
}[ApiName]

/** A decoded request, in which every field is present. */
export type RequestOf<N extends ApiName> = RequestBody<Apis[N]>
/** A decoded response, in which every field is present. */
export type ResponseOf<N extends ApiName> = ResponseBody<Apis[N]>
/** A request to encode. Fields with a default may be omitted, and a decoded request is also accepted. */
export type RequestInputOf<N extends ApiName> = RequestInput<Apis[N]>
/** A response to encode. Fields with a default may be omitted, and a decoded response is also accepted. */
export type ResponseInputOf<N extends ApiName> = ResponseInput<Apis[N]>

export function apiOf(name: ApiName): Api {
  return apis[name]
}

/** A listener treats an API that it does not serve as unknown, even if the API is declared. */
export function isServedOn<Listener extends ListenerType>(
  listener: Listener,
  name: ApiName,
): name is ApiNameOn<Listener> {
  return apiOf(name).servedBy[listener] !== undefined
}

/** Builds a record with one entry for each API that the component `by` serves on this type of listener. */
export function mapApisOn<Listener extends ListenerType, By extends ServingComponent<Listener>, Value>(
  listener: Listener,
  by: By,
  valueOf: (name: ApiNameOn<Listener, By>) => Value,
): Record<ApiNameOn<Listener, By>, Value> {
  const names = apiNames.filter((name) => apiOf(name).servedBy[listener] === by) as ApiNameOn<Listener, By>[]
  return Object.fromEntries(names.map((name) => [name, valueOf(name)])) as Record<
    ApiNameOn<Listener, By>,
    Value
  >
}

export function routeOf<N extends ApiName>(name: N): Route<RequestOf<N>, ResponseInputOf<N>> {
  return apiOf(name).route
}

export function permissionRulesOf<N extends ApiName>(
  name: N,
): PermissionRules<RequestOf<N>, ResponseInputOf<N>, string, string> {
  return apiOf(name).permissions
}

/** The resources that the request touches, and its operation on each. */
export function resourcesOf<N extends ApiName>(
  name: N,
  request: RequestOf<N>,
  arrival: RequestArrival,
): AclAction[] {
  return apiOf(name).resources(request as never, arrival)
}

/** The response that rejects everything in the request with one error. */
export function createErrorResponse<N extends ApiName>(
  name: N,
  request: RequestOf<N>,
  { errorCode, errorMessage = null }: Pick<Rejection, 'errorCode'> & Partial<Rejection>,
): ResponseInputOf<N> {
  return apiOf(name).refuse(request as never, { errorCode, errorMessage }) as ResponseInputOf<N>
}

/** Fills in a request's defaults as decoding would, for in-process calls that bypass the codec. */
export function withDefaults<N extends ApiName>(name: N, request: RequestInputOf<N>): RequestOf<N> {
  return fillDefaults(apiOf(name).request, request as object) as RequestOf<N>
}

/** The request's `timeoutMs`; null if the API has no such field. */
export function timeoutOf<N extends ApiName>(request: RequestOf<N>): number | null {
  return (request as { readonly timeoutMs?: number }).timeoutMs ?? null
}

/** False for Millrace's own APIs, which have the keys from 1000 on. */
export function isKafkaApi(name: ApiName): boolean {
  return apis[name].key < 1000
}

/** The versions that ApiVersions lists: those that are served, plus the old Produce versions that clients look for. */
export function advertisedVersions(
  listener: ListenerType,
  { withOwnApis = false }: { readonly withOwnApis?: boolean } = {},
): ResponseInputOf<'ApiVersions'>['apiKeys'] {
  return apiNames
    .filter((name) => isServedOn(listener, name) && (withOwnApis || isKafkaApi(name)))
    .map((name) => ({
      apiKey: apis[name].key,
      minVersion: apis[name].advertised.min,
      maxVersion: apis[name].advertised.max,
    }))
    .sort((a, b) => a.apiKey - b.apiKey)
}
