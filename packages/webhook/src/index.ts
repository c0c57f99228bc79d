export { WebhookError } from './webhook-error.ts'
export type { WebhookMessage, WebhookOptions } from './webhook-options.ts'
export { webhook } from './webhook.ts'
