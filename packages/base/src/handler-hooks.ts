/** How a ready-made handler, such as a webhook, controls its run. The symbols are global, because each package bundles its own copy. */

/** The key of a handler's function that takes the consumer's method and the application's options, and returns the options to use. */
export const COMPLETE_RUN_OPTIONS: unique symbol = Symbol.for('millrace.completeRunOptions')

/** The key of a `MillraceError`'s `FailureKind`. */
export const FAILURE_KIND: unique symbol = Symbol.for('millrace.failureKind')

/**
 * `fatal` stops the run, whatever `onFailure` is. `outage` is known to be a dependency's failure, so `breaker.outageMaxMs` doesn't
 * limit how long the circuit breaker waits for it.
 */
export type FailureKind = 'fatal' | 'outage'
