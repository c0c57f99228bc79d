export { parseJsonBody, RequestFields } from './request-fields.ts'
export { anonymousRequester, HttpError, HttpRoutes, isEncrypted, pathOf, readBody } from './routes.ts'
export type { HttpCall, HttpRequester, HttpRoute } from './routes.ts'
