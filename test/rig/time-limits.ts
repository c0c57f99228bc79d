/**
 * The time limits of all tests. A limit only ends a hang, so it is far above what a slow and busy machine needs.
 * test/tidy/time-limits.test.ts keeps other numbers out of the tests.
 */

/** Limits one wait: for a condition, a response, a start or a short program. It is the default of `expect.poll`. */
export const WAIT_MS = 300_000

/** Limits a test, a hook, a build or a download. A wait ends earlier, so that the failure says what was awaited. */
export const TEST_MS = 1_800_000
