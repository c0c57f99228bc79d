/**
 * The keys of the process, each declared once. Names and meanings are Kafka's where Kafka has the key; our own keys say
 * so in their text. Server-wide defaults for topics are declared with the topic keys.
 */
import {
  booleanKey,
  doubleKey,
  enumKey,
  intKey,
  listKey,
  longKey,
  optionalStringKey,
} from '@millrace/metadata'

const INT_MAX = 2 ** 31 - 1
const DAY_MS = 86_400_000

export const identityKeys = {
  'node.id': intKey({
    default: 1,
    min: 0,
    max: INT_MAX,
    text: 'Number of this node, unique in its cluster over brokers and controllers. Written into the data folder at the first start, and checked at every later one.',
  }),
  'cluster.id': optionalStringKey({
    text: 'Id of the cluster, 22 characters as `kafka-storage random-uuid` prints them. Not set: derived from `controller.quorum.voters`, or chosen at random without voters, at the first start; then kept in the data folder. Set it where a cluster began with other voters than are configured now. (ours)',
  }),
  'broker.rack': optionalStringKey({ text: 'The location of this broker, such as an availability zone.' }),
  'log.dirs': listKey({
    default: ['./data'],
    text: 'Folder of all data, made when missing. Exactly one; relative to where the process was started. Also written `log.dir` or `data.dir`.',
  }),
  'log.dir.reserve.bytes': intKey({
    default: 4_194_304,
    min: 0,
    unit: 'bytes',
    text: 'Space that the file `.reserve` in the data folder holds back, so that a node with a full disk can still start, follow the metadata and delete. Records never get any of it. A small disk gives a 32nd of its free space, and at least 256 KiB. (ours)',
  }),
}

export const networkKeys = {
  listeners: listKey({
    default: ['PLAINTEXT://127.0.0.1:9092'],
    text: 'Where clients connect, both wires on one port: `PLAINTEXT://HOST:PORT`, or `HOST:PORT` for short. Port 0 chooses a free one. Several, each under a name of its own such as `INTERNAL://HOST:PORT`, are for clients that have to be told different addresses (`advertised.listeners`). A process that is only a controller has one listener too, for controllers and brokers, and by default it is where `controller.quorum.voters` says; one that is both has `CONTROLLER://HOST:PORT` beside that of the broker, unless it is alone. Other machines can connect only to a host that is not loopback, which needs `allow.insecure`.',
  }),
  'advertised.listeners': listKey({
    default: [],
    text: 'The addresses that clients are told to connect to, by the names in `listeners`; `CONTROLLER://` is for other nodes. A client gets, for every broker, the address of the listener that it used itself. Empty: this broker gives the address that the client connected to, which is right unless addresses are translated in between. Other brokers then give the host in `listeners`, or the name of the machine if that host is a wildcard such as 0.0.0.0.',
  }),
  'listener.security.protocol.map': listKey({
    default: [],
    text: 'Security protocol of listeners that are not named after one, as `NAME:PROTOCOL`. There is only PLAINTEXT yet. `CONTROLLER` is PLAINTEXT by default.',
  }),
  'inter.broker.listener.name': optionalStringKey({
    text: 'The listener that other nodes use to reach this broker. Not set: the only one, or PLAINTEXT.',
  }),
  'allow.insecure': booleanKey({
    default: false,
    text: 'Allows `listeners` that other machines can reach although nothing is encrypted and nobody has to log in. (ours)',
  }),
  'http.listeners': listKey({
    default: [],
    text: 'Where this node answers HTTP, as `HOST:PORT`: the dashboard, `/metrics` for Prometheus, `/healthz` while its process lives, `/readyz` while it serves, else 503 with the reason. `HOST:PORT-PORT` takes the first free port. Not set: `127.0.0.1:8092-8191` for `millrace broker` and the brokers of `millrace dev`, none for controllers and embedded servers. Set and empty: none. Other machines can connect only to a host that is not loopback, which needs `allow.insecure`. (ours)',
  }),
  'dashboard.read.only': booleanKey({
    default: false,
    text: 'Whether the dashboard of `http.listeners` only shows records, and sends none. (ours)',
  }),
  'max.connections': intKey({
    default: 10_000,
    min: 1,
    max: INT_MAX,
    text: 'Connections of clients at a time, for each shard; one more is closed with its first request. Other brokers are not counted.',
  }),
  'max.connections.per.ip': intKey({
    default: 10_000,
    min: 1,
    max: INT_MAX,
    text: 'Connections of clients at a time from one address, for each shard.',
  }),
  'connections.max.idle.ms': longKey({
    default: 600_000,
    min: 1,
    max: INT_MAX,
    unit: 'ms',
    text: 'A connection without requests for this long is closed.',
  }),
  'connection.handshake.timeout.ms': longKey({
    default: 10_000,
    min: 1,
    max: INT_MAX,
    unit: 'ms',
    text: 'The first request of a connection must have arrived completely within this time after its first byte, or the connection is closed. (ours)',
  }),
  'request.receive.timeout.ms': longKey({
    default: 30_000,
    min: 1,
    max: INT_MAX,
    unit: 'ms',
    text: 'A request must have arrived completely within this time after its first byte, and a second more for each 64 kB that have come, or its connection is closed. (ours)',
  }),
  'socket.request.max.bytes': intKey({
    default: 104_857_600,
    min: 1024,
    max: INT_MAX,
    unit: 'bytes',
    text: 'Largest request. Nothing is allocated for a longer one: if it produces, it is answered with MESSAGE_TOO_LARGE, else its connection is closed.',
  }),
  'queued.max.request.bytes': longKey({
    default: 134_217_728,
    min: 65_536,
    unit: 'bytes',
    text: 'Bytes of requests that may be arriving at a time, for each shard; above it, connections are not read until others are done.',
  }),
  'connection.requests.max': intKey({
    default: 256,
    min: 1,
    max: 100_000,
    text: 'Requests of one connection that may be under way; above it, the broker stops reading from it. (ours)',
  }),
  'connection.produce.max.bytes': intKey({
    default: 16_777_216,
    min: 65_536,
    unit: 'bytes',
    text: 'Produce requests of one connection that may wait for their answers; above it, the broker stops reading from it. This keeps a producer with `acks=all` from running ahead of the followers. While a shard holds four times this limit, each connection gets a sixteenth of the limit. (ours)',
  }),
  'connection.output.max.bytes': intKey({
    default: 8_388_608,
    min: 65_536,
    unit: 'bytes',
    text: 'Bytes of answers that a client has not taken yet; above it, the broker stops reading from its connection. (ours)',
  }),
  'fetch.max.bytes': intKey({
    default: 57_671_680,
    min: 1024,
    max: INT_MAX,
    unit: 'bytes',
    text: 'Upper bound of the records in one fetch response, whatever the client asks for. A single larger batch is still answered. Each shard holds at most eight full responses plus one batch. As unread responses pile up, new ones get smaller and large batches wait for their turn.',
  }),
}

export const topicCreationKeys = {
  'auto.create.topics.enable': booleanKey({
    default: true,
    text: 'Asking for the metadata of a topic that does not exist creates it, where the request allows that too.',
  }),
  'num.partitions': intKey({
    default: 1,
    min: 1,
    max: INT_MAX,
    text: "Default number of partitions of a new topic. The active controller's value applies; for automatically created topics the broker's value does, if it is set.",
  }),
  'default.replication.factor': intKey({
    default: 1,
    min: 1,
    max: 32_767,
    text: 'Default number of replicas of a new topic, chosen like `num.partitions`. `millrace dev` and `docker/compose.yaml` set it to 3, and `min.insync.replicas` to 2, if there are enough brokers.',
  }),
  'auto.create.timeout.ms': longKey({
    default: 5000,
    min: 0,
    max: INT_MAX,
    unit: 'ms',
    text: 'How long a metadata request waits for the topics that it creates. (ours)',
  }),
}

export const housekeepingKeys = {
  'replica.lag.time.max.ms': longKey({
    default: 10_000,
    min: 1,
    max: INT_MAX,
    unit: 'ms',
    text: 'A follower leaves the ISR if it lacks a record that the leader has had for this long, or as soon as its broker is fenced.',
  }),
  'producer.id.expiration.ms': intKey({
    default: 86_400_000,
    min: 1,
    unit: 'ms',
    text: 'How long a partition remembers an idempotent producer that sends nothing: a batch that it sends once more after that is stored again. Until then the producer counts against `shard.heap.max.bytes`.',
  }),
  'log.flush.offset.checkpoint.interval.ms': intKey({
    default: 60_000,
    min: 1,
    unit: 'ms',
    text: 'How often recovery points and log start offsets are written down. What lies above them is scanned after a crash, and damage there is taken for a torn write. They are written together with high watermarks, at the shorter of the two intervals.',
  }),
  'replica.high.watermark.checkpoint.interval.ms': longKey({
    default: 5000,
    min: 1,
    max: INT_MAX,
    unit: 'ms',
    text: 'How often high watermarks are written down, and with them recovery points and log start offsets. Nothing is written while none of them changes.',
  }),
  'log.cleaner.backoff.ms': longKey({
    default: 15_000,
    min: 1,
    max: INT_MAX,
    unit: 'ms',
    text: 'Pause between two searches for logs to compact. Logs are compacted one at a time, starting with the one that has the most new records.',
  }),
  'log.cleaner.dedupe.buffer.size': longKey({
    default: 128 * 2 ** 20,
    min: 2 ** 20,
    max: INT_MAX,
    unit: 'bytes',
    text: 'Memory for the keys of the log that is compacted: 30 bytes each. A log with more new keys takes several runs.',
  }),
  'log.cleaner.io.max.bytes.per.second': doubleKey({
    default: Number.MAX_VALUE,
    min: 1,
    unit: 'bytes',
    text: 'Bytes of log that compaction reads in a second, on average.',
  }),
  'log.retention.check.interval.ms': longKey({
    default: 300_000,
    min: 1,
    max: INT_MAX,
    unit: 'ms',
    text: 'How often segments are checked against retention. Each removal is logged with the rule that caused it.',
  }),
}

export const resourceKeys = {
  shards: intKey({
    default: -1,
    min: -1,
    max: 1024,
    text: 'Worker threads that own connections and partitions. -1: one less than the machine has cores, at least one. 0: none, all on the main thread. (ours)',
  }),
  'shard.heap.max.bytes': longKey({
    default: -1,
    min: -1,
    unit: 'bytes',
    text: "Limit of each shard's heap, 64 MiB at least. -1: the shards share half of the container's or machine's memory, with at least 512 MiB each. Groups with their offsets and idempotent producers may fill half of it together, and 40 % each, including what a failover would bring; beyond that, new ones are refused. With `shards=0` Node's `--max-old-space-size` counts instead. (ours)",
  }),
  'codec.threads': intKey({
    default: 1,
    min: 0,
    max: 1024,
    text: 'Most threads that validate large compressed batches; started when needed. 0: done by the shards themselves. (ours)',
  }),
  'num.recovery.threads.per.data.dir': intKey({
    default: 2,
    min: 0,
    max: 1024,
    text: 'Most threads that scan logs after a crash. 0: scanned by the shards themselves.',
  }),
  'codec.inline.max.bytes': intKey({
    default: 65_536,
    min: 0,
    max: INT_MAX,
    unit: 'bytes',
    text: 'Compressed batches up to this size are validated where they arrive, larger ones on a codec thread. (ours)',
  }),
  'buffer.pool.max.bytes': longKey({
    default: 33_554_432,
    min: 1_048_576,
    unit: 'bytes',
    text: 'Memory that a shard keeps pooled for responses. (ours)',
  }),
  'shard.restart.backoff.ms': longKey({
    default: 100,
    min: 1,
    max: DAY_MS,
    unit: 'ms',
    text: 'Pause before a shard that died is started again; doubles with each death in a row. (ours)',
  }),
  'shard.restart.backoff.max.ms': longKey({
    default: 10_000,
    min: 1,
    max: DAY_MS,
    unit: 'ms',
    text: 'Upper limit of that doubling pause. (ours)',
  }),
  'shutdown.drain.timeout.ms': longKey({
    default: 5000,
    min: 0,
    max: INT_MAX,
    unit: 'ms',
    text: 'How long a stopping broker lets requests under way finish before it closes their connections. (ours)',
  }),
}

export const loggingKeys = {
  'logging.level': enumKey({
    values: ['debug', 'info', 'warn', 'error', 'silent'],
    default: 'info',
    text: 'Least important lines that are printed. (ours)',
  }),
  'logging.format': enumKey({
    values: ['auto', 'human', 'json'],
    default: 'auto',
    text: '`auto`: readable lines on a terminal, JSON otherwise. (ours)',
  }),
}
