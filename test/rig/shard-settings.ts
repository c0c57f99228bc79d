/** Settings for brokers with a chosen number of shards. */

/** So many that most requests are forwarded. */
export const SEVEN_SHARDS = { shards: 7 } as const

const forced = process.env['TEST_SHARDS'] ?? ''

/** `TEST_SHARDS=7` overrides the shard count of every `BrokerProcess` and `Cluster`. */
export const FORCED_SHARDS = forced === '' ? {} : { shards: Number(forced) }
