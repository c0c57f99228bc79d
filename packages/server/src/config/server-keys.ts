/**
 * The keys that the server reads itself, from `LoadedConfig.values`. Every other key is declared in the package that uses
 * it (`ConfigArea`). Names and meanings are Kafka's, unless the text says "(ours)".
 */
import { booleanKey, enumKey, INT_MAX, intKey, listKey, longKey, optionalStringKey } from '@millrace/base'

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

export const roleKeys = {
  'process.roles': listKey({
    default: [],
    values: ['broker', 'controller'],
    text: 'What this process is. Empty: broker and controller at once, a cluster of one, as long as `controller.quorum.voters` is empty too; with voters it must be set.',
  }),
  'controller.quorum.voters': listKey({
    default: [],
    text: 'The controllers as `ID@HOST:PORT`, the same on every node: the addresses that are tried first, and the voters of a new cluster. Voters that are added or removed later are known to the quorum itself. An odd number, 3 or 5. Empty: this node alone.',
  }),
}

export const listenerKeys = {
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
}

export const shardKeys = {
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
