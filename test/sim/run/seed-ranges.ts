/** Every seed from this one on has members of the consumer protocol. */
export const PROTOCOL_SEEDS_FROM = 3_000_000_000
