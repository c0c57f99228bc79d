/** One configured value and its origin. Every source of configuration yields these. */

export interface Setting {
  readonly key: string
  readonly value: string
  /** For messages: `millrace.yaml:12`, `--set`, `environment variable MILLRACE_LOG_RETENTION_MS`. */
  readonly origin: string
  /** Set if it comes from a .properties file. */
  readonly isProperty?: boolean
  /** Set if Millrace wrote the value's reference itself, so `config.providers.…` does not apply to it. */
  readonly isOwnReference?: boolean
}
