export { BrokerChannel } from './broker-channel.ts'
export * from './client-connection.ts'
export * from './connect.ts'
export * from './connection-error.ts'
export { createDispatch, type DispatchStep } from './dispatch.ts'
export * from './listener-security.ts'
export type * from './authenticator.ts'
export {
  type Credential,
  FIELD_END,
  authenticateWithSasl,
  type SaslAttempt,
  probeMechanisms,
  passwordCredential,
  saslHandshake,
} from './sasl-client.ts'
export { mapResponse } from './map-response.ts'
export { type DialNode, nodeDialler, routeDialler } from './node-dialler.ts'
export { NodeLink } from './node-link.ts'
export { parsePrincipalRules, principalOf } from './principal-rules.ts'
export { requestChannel, type ServedRequest } from './request-channel.ts'
export * from './request-context.ts'
export { type ApiMetrics, RequestMetrics } from './request-metrics.ts'
export * from './sasl-settings.ts'
export * from './server.ts'
export * from './server-limits.ts'
export { newestTransitionClients, type TransitionClient } from './transition-clients.ts'
export type { WireName } from './wire.ts'
export { type ClaimedPort, claimPort } from './claimed-port.ts'
export { permissionArea, type PermissionConfig } from './permission/permission-keys.ts'
export * from './permission/envelope.ts'
export { permissionStep } from './permission/permission-step.ts'
export { anonymousNodesWarning, Permissions } from './permission/permissions.ts'
export { nodeDeniedMessage } from './permission/denial-log.ts'
export type { SentBytes } from './range-writer.ts'
export { type CloseCause, produceCloseCause } from './close-cause.ts'
export type { ClientCounter } from './connection-quota.ts'
