export { type ListenerLogins, Logins } from './logins.ts'
export {
  DEFAULT_ITERATIONS,
  DEFAULT_SALT_BYTES,
  saltedPassword,
  SCRAM_TYPES,
  scramKeys,
} from './scram/scram-keys.ts'
export { noLoginHandlers } from './no-login-handlers.ts'
export { passwordHash } from './scram/password-hash.job.ts'
