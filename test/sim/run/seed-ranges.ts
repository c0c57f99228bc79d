/** New kinds of runs get seeds of their own, so that known seeds keep their meaning. */

/** Most known and pinned seeds lie below this one, and nearly all fresh seeds above. */
export const FRESH_SEEDS_FROM = 1_000_000
/** Every seed from this one on has members of the consumer protocol. */
export const PROTOCOL_SEEDS_FROM = 3_000_000_000
