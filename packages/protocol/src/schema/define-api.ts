/**
 * One API: its key and versions, its request and response in the field language, and how a node serves it. Types, both
 * codecs, the version table, routing and the lists of required handlers are all derived from this declaration.
 */
import { assert } from '@millrace/base'
import {
  assertTagsAreFlexible,
  lazyFieldSpecs,
  type FieldSpec,
  type Fields,
  type InputOf,
  type ValueOf,
} from './field.ts'
import type { PermissionRules } from './permission-rules.ts'
import type { AclAction } from './resource.ts'
import type { ListenerType, PartitionFieldsOf, Route, ServedBy } from './route.ts'
import { parseVersions, type VersionRange, type VersionsText } from './version-range.ts'

export interface Rejection {
  readonly errorCode: number
  /** Human-readable text. Many responses have no field for it. */
  readonly errorMessage: string | null
}

export interface RequestArrival {
  readonly version: number
  readonly listener: ListenerType
}

/** Overrides of the limits on a request's list entries; see `entry-budget.ts`. */
interface EntryLimits {
  readonly max?: number
  /**
   * The number of list entries that a request may have depends on its size in bytes. This factor multiplies that
   * number. Default 1.
   */
  readonly share?: number
}

interface ApiDeclaration<
  Name extends string,
  By extends ServedBy,
  Request extends Fields,
  Response extends Fields,
> {
  readonly key: number
  readonly name: Name
  /** If empty, the codecs support the API, but it is not advertised and needs no handler. */
  readonly servedBy: By
  /** The versions that can be encoded and decoded. */
  readonly versions: VersionsText
  /** Versions in the compact encoding with tagged fields (KIP-482). */
  readonly flexible: VersionsText
  /** Requests in these versions are served; others are rejected. */
  readonly served: VersionsText
  /** The versions that ApiVersions lists. Default: `served`. */
  readonly advertised?: VersionsText
  /** The first version in which the client waits out throttling, instead of the broker (KIP-219). Default: 0. */
  readonly clientThrottlesFrom?: number
  readonly entries?: EntryLimits
  /** Whether it is called all the time. For other APIs, generating the codecs' loops isn't worth the time and memory. */
  readonly isFrequent?: boolean
  readonly request: Request
  readonly response: Response
  readonly route?: NoInfer<Route<ValueOf<Request>, InputOf<Response>, PartitionFieldsOf<ValueOf<Request>>>>
  /** The resources that the request touches and its operation on each, as Kafka authorizes them. */
  readonly resources: NoInfer<(request: ValueOf<Request>, arrival: RequestArrival) => AclAction[]>
  readonly permissions?: NoInfer<PermissionRules<ValueOf<Request>, InputOf<Response>>>
  /** Builds the response that rejects the whole request. It must set the error fields of all versions. */
  readonly refuse: NoInfer<(request: ValueOf<Request>, rejection: Rejection) => InputOf<Response>>
}

declare const bodies: unique symbol

export interface Api<Name extends string = string, Bodies = unknown, By extends ServedBy = ServedBy> {
  readonly key: number
  readonly name: Name
  readonly servedBy: By
  readonly versions: VersionRange
  readonly flexible: VersionRange
  readonly served: VersionRange
  readonly advertised: VersionRange
  readonly clientThrottlesFrom: number
  readonly entries: EntryLimits
  readonly isFrequent: boolean
  readonly request: readonly FieldSpec[]
  readonly response: readonly FieldSpec[]
  // `route`, `permissions`, `resources` and `refuse` are loosely typed here. `apis.ts` gives them the types of the API's messages.
  readonly route: object
  readonly permissions: object
  readonly resources: (request: never, arrival: RequestArrival) => AclAction[]
  readonly refuse: (request: never, rejection: Rejection) => unknown
  readonly [bodies]?: Bodies
}

export interface MessageTypes<Request extends Fields, Response extends Fields> {
  readonly request: ValueOf<Request>
  readonly requestInput: InputOf<Request>
  readonly response: ValueOf<Response>
  readonly responseInput: InputOf<Response>
}

type Bodies<A extends Api> = NonNullable<A[typeof bodies]>
type Body<A extends Api, K extends string> = Bodies<A> extends { readonly [P in K]: infer T } ? T : never

/** A decoded request: every field is there. */
export type RequestBody<A extends Api> = Body<A, 'request'>
/** A decoded response: every field is there. */
export type ResponseBody<A extends Api> = Body<A, 'response'>
/** A request to encode: fields with a default may be left out. */
export type RequestInput<A extends Api> = Body<A, 'requestInput'>
/** A response to encode: fields with a default may be left out. */
export type ResponseInput<A extends Api> = Body<A, 'responseInput'>

export function defineApi<
  const Name extends string,
  const By extends ServedBy,
  Request extends Fields,
  Response extends Fields,
>(declaration: ApiDeclaration<Name, By, Request, Response>): Api<Name, MessageTypes<Request, Response>, By> {
  const versions = parseVersions(declaration.versions)
  const served = parseVersions(declaration.served)
  const advertised = declaration.advertised === undefined ? served : parseVersions(declaration.advertised)
  assert(
    served.min >= versions.min && served.max <= versions.max,
    `${declaration.name} serves versions that it doesn't declare`,
  )
  const flexible = parseVersions(declaration.flexible)
  const check = (fields: readonly FieldSpec[]): void => assertTagsAreFlexible(fields, flexible)
  const request = lazyFieldSpecs(declaration.request, check)
  const response = lazyFieldSpecs(declaration.response, check)
  return {
    key: declaration.key,
    name: declaration.name,
    servedBy: declaration.servedBy,
    versions,
    flexible,
    served,
    advertised,
    clientThrottlesFrom: declaration.clientThrottlesFrom ?? 0,
    entries: declaration.entries ?? {},
    isFrequent: declaration.isFrequent ?? false,
    route: declaration.route ?? {},
    permissions: declaration.permissions ?? {},
    resources: declaration.resources,
    refuse: declaration.refuse,
    get request() {
      return request()
    },
    get response() {
      return response()
    },
  }
}
