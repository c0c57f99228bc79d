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
    text: 'Id of this node. No other broker or controller in the cluster may have it. It is written into the data directory at the first start, and checked at every later one.',
  }),
  'cluster.id': optionalStringKey({
    text: 'Id of the cluster, 22 characters as `kafka-storage random-uuid` prints them. If it is not set, the node derives the id at its first start from `controller.quorum.voters`, or picks a random one if there are no voters. It is then kept in the data directory. Set it if the configured voters have changed since the cluster began. (ours)',
  }),
  'broker.rack': optionalStringKey({
    text: 'The rack or availability zone of this broker, for rack awareness: replica placement and fetching from followers.',
  }),
  'log.dirs': listKey({
    default: ['./data'],
    text: 'The directory for all data, created if it is missing. Give exactly one. A relative path starts at the working directory. Also written `log.dir` or `data.dir`.',
  }),
  'log.dir.reserve.bytes': intKey({
    default: 4_194_304,
    min: 0,
    unit: 'bytes',
    text: 'Space that the file `.reserve` in the data directory holds back, so that a node with a full disk can still start, follow the metadata log and delete data. This space is never used for records. On a small disk, the reserve is 1/32 of the free space, but at least 256 KiB. (ours)',
  }),
}

export const roleKeys = {
  'process.roles': listKey({
    default: [],
    values: ['broker', 'controller'],
    text: 'The roles of this process. Required if `controller.quorum.voters` is set. If neither key is set, the process is a one-node cluster, and acts as both broker and controller.',
  }),
  'controller.quorum.voters': listKey({
    default: [],
    text: 'The controllers as `ID@HOST:PORT`, the same on every node. Nodes try these addresses first, and a new cluster starts with these voters. The quorum itself tracks voters that are added or removed later. List an odd number of controllers: 3 or 5. If the list is empty, this node is the only controller.',
  }),
}

export const listenerKeys = {
  listeners: listKey({
    default: ['PLAINTEXT://127.0.0.1:9092'],
    text: 'Where clients connect: `PLAINTEXT://HOST:PORT`, or `HOST:PORT` for short. One port serves the Kafka protocol and the native protocol. Port 0 chooses a free one. If clients need different addresses (`advertised.listeners`), list several listeners, each with its own name, such as `INTERNAL://HOST:PORT`. A process that is only a controller has one listener, for controllers and brokers. Its default is the address in `controller.quorum.voters`. A process with both roles also has `CONTROLLER://HOST:PORT`, unless it is the only node. To let other machines connect, use a host that is not loopback, and either secure the listener or set `allow.insecure`.',
  }),
  'advertised.listeners': listKey({
    default: [],
    text: "The addresses that clients are told to connect to, by the names in `listeners`; `CONTROLLER://` is for other nodes. A client that connects through one listener is told every broker's address for that same listener. If the key is empty, this broker advertises the address that the client connected to. That works unless addresses are translated between client and broker. Other brokers then advertise this broker under the host in its `listeners`, or the name of the machine if that host is a wildcard such as 0.0.0.0.",
  }),
  'listener.security.protocol.map': listKey({
    default: [],
    text: "Security protocol of listeners that are not named after one, as `NAME:PROTOCOL`. The protocols are PLAINTEXT, SSL (TLS), SASL_PLAINTEXT (SASL authentication) and SASL_SSL (both). The controllers' listener is PLAINTEXT by default.",
  }),
  'controller.listener.names': listKey({
    default: ['CONTROLLER'],
    text: "The name of the controllers' listener. Give exactly one, the same on every node.",
  }),
  'inter.broker.listener.name': optionalStringKey({
    text: 'The listener that other nodes use to reach this broker. If it is not set, they use the only listener, or the one named PLAINTEXT if there are several.',
  }),
  'allow.insecure': booleanKey({
    default: false,
    text: 'Allows `listeners` that other machines can reach although they lack TLS, or need neither SASL nor a client certificate. The node then logs a warning every hour. (ours)',
  }),
}

export const shardKeys = {
  shards: intKey({
    default: -1,
    min: -1,
    max: 1024,
    text: 'Worker threads that own connections and partitions. -1 means half of the cores, but at most `shards.max`, at most one for each GiB of memory, and at least one. The CPU and memory limits of a container count. With 0, everything runs on the main thread. (ours)',
  }),
  'shards.max': intKey({
    default: -1,
    min: -1,
    max: 1024,
    text: 'The most shards that a broker with `shards=-1` starts. -1 sets no limit. (ours)',
  }),
  'shard.heap.max.bytes': longKey({
    default: -1,
    min: -1,
    unit: 'bytes',
    text: "Size of each shard's heap, from which its tables get their limits; 64 MiB at least. If several tables are full at once, the heap may grow by half plus 64 MiB, while all heaps fit into three quarters of the memory. -1: the shards share half of the container's or machine's memory. Groups (with their offsets) may fill 40 % of the heap, idempotent producers 40 % and transactional ids 35 %; together they may fill 55 %. These shares include the state that the shard would take over in a failover. When a share is full, the oldest idle transactional ids are dropped, and new groups and producers are rejected. With `shards=0` Node's `--max-old-space-size` counts instead. (ours)",
  }),
}

export const loggingKeys = {
  'logging.level': enumKey({
    values: ['debug', 'info', 'warn', 'error', 'silent'],
    default: 'info',
    text: 'Lowest level that is logged. (ours)',
  }),
  'logging.format': enumKey({
    values: ['auto', 'human', 'json'],
    default: 'auto',
    text: '`auto`: readable lines on a terminal, JSON otherwise. (ours)',
  }),
}
