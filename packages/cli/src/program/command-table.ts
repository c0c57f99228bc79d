/** Every command, with its parent, its summary and its loader. */
import type { CommandEntry, CommandGroup, ParentCommand } from './command-entry.ts'
import { groupCommands } from './group-commands.ts'

export const commandTable: readonly (CommandEntry | CommandGroup | ParentCommand)[] = [
  {
    name: 'dev',
    summary: 'run a whole cluster on this machine, for development',
    load: () => import('../commands/dev.ts'),
  },
  {
    name: 'broker',
    summary: 'run a broker in this process, or manage the brokers of a cluster',
    load: () => import('../commands/broker.ts'),
    commands: [
      {
        name: 'list',
        summary: 'list brokers with their state and what they host',
        load: () => import('../commands/broker-list.ts'),
      },
      {
        name: 'can-stop',
        summary: 'check, or wait until, a node can stop without an outage',
        load: () => import('../commands/broker-can-stop.ts'),
      },
      {
        name: 'cordon',
        summary: 'keep new replicas off brokers',
        load: () => import('../commands/broker-cordon.ts'),
      },
      {
        name: 'uncordon',
        summary: 'let cordoned brokers get new replicas again',
        load: () => import('../commands/broker-uncordon.ts'),
      },
      {
        name: 'decommission',
        summary: 'move the replicas of a broker to others, then unregister it',
        load: () => import('../commands/broker-decommission.ts'),
      },
    ],
  },
  {
    name: 'controller',
    summary: 'run a controller in this process',
    load: () => import('../commands/controller.ts'),
  },
  {
    name: 'cluster',
    summary: 'inspect or change a cluster as a whole',
    examples: ['millrace cluster describe'],
    commands: [
      {
        name: 'describe',
        summary: 'show brokers, controllers and topics of a cluster',
        load: () => import('../commands/cluster-describe.ts'),
      },
      {
        name: 'health',
        summary: "print the dashboard's verdict and problems, and fail if there are any",
        load: () => import('../commands/cluster-health.ts'),
      },
      {
        name: 'rebalance',
        summary: 'spread replicas and leaders evenly over brokers and racks',
        load: () => import('../commands/cluster-rebalance.ts'),
      },
      {
        name: 'resize',
        summary: 'move replicas before and after a tool changes the number of brokers',
        load: () => import('../commands/cluster-resize.ts'),
      },
      {
        name: 'apply',
        summary: 'create and update the topics, users and ACLs of a file',
        load: () => import('../commands/cluster-apply.ts'),
      },
      {
        name: 'restore',
        summary: 'restore an empty cluster from a backup',
        load: () => import('../commands/cluster-restore.ts'),
      },
    ],
  },
  {
    name: 'scrub',
    summary: "check the nodes' logs for corruption, and repair it",
    examples: ['millrace scrub status', 'millrace scrub start --wait'],
    commands: [
      { name: 'start', summary: 'check the logs now', load: () => import('../commands/scrub-start.ts') },
      {
        name: 'status',
        summary: 'show the progress, and the corruption found and repaired',
        load: () => import('../commands/scrub-status.ts'),
      },
    ],
  },
  {
    name: 'backup',
    summary: 'create, list, pin and verify backups in object storage',
    examples: ['millrace backup status', 'millrace backup now'],
    commands: [
      {
        name: 'now',
        summary: 'make a backup, and wait until it is in the bucket',
        load: () => import('../commands/backup-now.ts'),
      },
      {
        name: 'status',
        summary: 'show the newest backup, and how much would be lost now',
        load: () => import('../commands/backup-status.ts'),
      },
      {
        name: 'list',
        summary: 'list the backups in the bucket, and when each expires',
        load: () => import('../commands/backup-list.ts'),
      },
      {
        name: 'delete',
        summary: 'delete the oldest backups or all of them, to free a full bucket',
        load: () => import('../commands/backup-delete.ts'),
      },
      {
        name: 'pin',
        summary: 'keep a backup beyond its expiry',
        load: () => import('../commands/backup-pin.ts'),
      },
      {
        name: 'unpin',
        summary: 'let a pinned backup expire',
        load: () => import('../commands/backup-unpin.ts'),
      },
      {
        name: 'verify',
        summary: 'read a whole backup, and report missing or damaged objects',
        load: () => import('../commands/backup-verify.ts'),
      },
    ],
  },
  {
    name: 'quorum',
    summary: 'inspect the controller quorum, and add or remove voters',
    examples: ['millrace quorum describe', 'millrace quorum add-voter 104'],
    commands: [
      {
        name: 'describe',
        summary: 'show leader, voters and observers, with the lag of each',
        load: () => import('../commands/quorum-describe.ts'),
      },
      {
        name: 'add-voter',
        summary: 'make an observing controller a voter',
        load: () => import('../commands/quorum-add-voter.ts'),
      },
      {
        name: 'remove-voter',
        summary: 'remove a controller from the voters',
        load: () => import('../commands/quorum-remove-voter.ts'),
      },
      {
        name: 'recover',
        summary: "rebuild a lost controller from the brokers' metadata",
        load: () => import('../commands/quorum-recover.ts'),
      },
    ],
  },
  {
    name: 'feature',
    summary: "show and raise the cluster's feature level",
    examples: ['millrace feature describe', 'millrace feature upgrade --dry-run'],
    commands: [
      {
        name: 'describe',
        summary: 'show the level of each feature, and the highest that the broker supports',
        load: () => import('../commands/feature-describe.ts'),
      },
      {
        name: 'upgrade',
        summary: 'raise the level after an upgrade; this prevents a rollback',
        load: () => import('../commands/feature-upgrade.ts'),
      },
    ],
  },
  {
    name: 'topic',
    summary: 'create, list, describe, alter, purge and delete topics',
    examples: ['millrace topic create flights --partitions 6', 'millrace topic list'],
    commands: [
      { name: 'create', summary: 'create a topic', load: () => import('../commands/topic-create.ts') },
      { name: 'list', summary: 'list topics', load: () => import('../commands/topic-list.ts') },
      {
        name: 'describe',
        summary: 'show partitions, replicas, offsets and configuration of a topic',
        load: () => import('../commands/topic-describe.ts'),
      },
      {
        name: 'alter',
        summary: 'change the configuration of a topic, or add partitions',
        load: () => import('../commands/topic-alter.ts'),
      },
      {
        name: 'delete',
        summary: 'delete topics with all their records',
        load: () => import('../commands/topic-delete.ts'),
      },
      {
        name: 'purge',
        summary: 'delete all records of a topic, and keep the topic',
        load: () => import('../commands/topic-purge.ts'),
      },
      {
        name: 'restore',
        summary: 'restore a topic from a backup: undo its deletion, a wrong retention, or writes to a table',
        load: () => import('../commands/topic-restore.ts'),
      },
    ],
  },
  {
    name: 'partition',
    summary: 'list partitions with their replicas, reassign them, elect leaders',
    examples: [
      'millrace partition list --under-replicated',
      'millrace partition reassign --topic flights --partition 0 --replicas 1,2,3',
    ],
    commands: [
      {
        name: 'list',
        summary: 'list partitions with leader, replicas and in-sync replicas',
        load: () => import('../commands/partition-list.ts'),
      },
      {
        name: 'reassign',
        summary: 'move partitions to other brokers; throttle, check or cancel a move',
        load: () => import('../commands/partition-reassign.ts'),
      },
      {
        name: 'elect',
        summary: 'elect partition leaders',
        load: () => import('../commands/partition-elect.ts'),
      },
    ],
  },
  {
    name: 'schema',
    summary: 'register, check and inspect schemas',
    examples: ['millrace schema list', 'millrace schema check src/topics.ts'],
    commands: [
      {
        name: 'list',
        summary: 'list the subjects',
        load: () => import('../commands/schema-list.ts'),
      },
      {
        name: 'show',
        summary: 'print a schema',
        load: () => import('../commands/schema-show.ts'),
      },
      {
        name: 'diff',
        summary: 'compare two versions, or a version and a file',
        load: () => import('../commands/schema-diff.ts'),
      },
      {
        name: 'register',
        summary: 'register schema files, or the topics that a module exports',
        load: () => import('../commands/schema-register.ts'),
      },
      {
        name: 'check',
        summary: 'fail if a change would break readers; for CI',
        load: () => import('../commands/schema-check.ts'),
      },
      {
        name: 'config',
        summary: 'show or set the compatibility level, policy and mode',
        load: () => import('../commands/schema-config.ts'),
      },
      {
        name: 'delete',
        summary: 'delete a version or a subject',
        load: () => import('../commands/schema-delete.ts'),
      },
      {
        name: 'import',
        summary: 'copy another registry, with its ids',
        load: () => import('../commands/schema-import.ts'),
      },
      {
        name: 'types',
        summary: 'generate TypeScript types for subjects',
        load: () => import('../commands/schema-types.ts'),
      },
    ],
  },
  {
    name: 'produce',
    summary: 'send lines of a file or of standard input as records',
    load: () => import('../commands/produce.ts'),
  },
  {
    name: 'consume',
    summary: 'print the records of a topic',
    load: () => import('../commands/consume.ts'),
  },
  {
    name: 'find',
    summary: 'search a topic by text, key, header or JSON field',
    load: () => import('../commands/find.ts'),
  },
  {
    name: 'webhook',
    summary: 'deliver the records of topics to a URL, signed and with retries',
    load: () => import('../commands/webhook.ts'),
  },
  groupCommands,
  {
    name: 'queue',
    summary: 'count and list the jobs of queues, and pause them',
    examples: ['millrace queue list'],
    commands: [
      {
        name: 'list',
        summary: 'list share groups and scheduled topics, with their message counts',
        load: () => import('../commands/queue-list.ts'),
      },
      {
        name: 'jobs',
        summary: "list a queue's waiting, active or delayed jobs",
        load: () => import('../commands/queue-jobs.ts'),
      },
      {
        name: 'pause',
        summary: "stop all workers of a group from taking a topic's jobs",
        load: () => import('../commands/queue-pause.ts'),
      },
      {
        name: 'resume',
        summary: 'end the pause of a queue',
        load: () => import('../commands/queue-resume.ts'),
      },
    ],
  },
  {
    name: 'schedule',
    summary: 'list, add, cancel and send scheduled messages',
    examples: ['millrace schedule list mails', 'millrace schedule add mails --value hello --in 15m'],
    commands: [
      {
        name: 'list',
        summary: 'list scheduled messages, by topic or by owner',
        load: () => import('../commands/schedule-list.ts'),
      },
      {
        name: 'add',
        summary: 'schedule a message, or replace one',
        load: () => import('../commands/schedule-add.ts'),
      },
      {
        name: 'cancel',
        summary: 'cancel scheduled messages',
        load: () => import('../commands/schedule-cancel.ts'),
      },
      {
        name: 'send-now',
        summary: 'send a scheduled message before it is due',
        load: () => import('../commands/schedule-send-now.ts'),
      },
    ],
  },
  {
    name: 'outbox',
    summary: 'publish the rows of a PostgreSQL outbox',
    examples: ['millrace outbox relay shop'],
    commands: [
      {
        name: 'relay',
        summary: "publish an outbox's rows to their topics until stopped",
        load: () => import('../commands/outbox-relay.ts'),
      },
    ],
  },
  {
    name: 'transaction',
    summary: 'find the transactions that block consumers, and abort them',
    examples: ['millrace transaction list', 'millrace transaction abort payments-1'],
    commands: [
      {
        name: 'list',
        summary: 'list open and hanging transactions',
        load: () => import('../commands/transaction-list.ts'),
      },
      {
        name: 'describe',
        summary: 'show the state and partitions of a transaction',
        load: () => import('../commands/transaction-describe.ts'),
      },
      {
        name: 'abort',
        summary: 'abort an open or hanging transaction',
        load: () => import('../commands/transaction-abort.ts'),
      },
    ],
  },
  {
    name: 'dead-letters',
    summary: "inspect, redrive or discard the messages in a group's dead-letter queue",
    examples: ['millrace dead-letters list billing', 'millrace dead-letters redrive billing'],
    commands: [
      {
        name: 'list',
        summary: "list a group's dead letters, or the groups that have some",
        load: () => import('../commands/dead-letters-list.ts'),
      },
      {
        name: 'show',
        summary: 'show one dead letter with its record and its error',
        load: () => import('../commands/dead-letters-show.ts'),
      },
      {
        name: 'redrive',
        summary: 'send dead letters back to be handled',
        load: () => import('../commands/dead-letters-redrive.ts'),
      },
      {
        name: 'edit',
        summary: 'send one dead letter back with a new key, value or headers',
        load: () => import('../commands/dead-letters-edit.ts'),
      },
      {
        name: 'discard',
        summary: 'discard dead letters without redriving them',
        load: () => import('../commands/dead-letters-discard.ts'),
      },
      {
        name: 'enable',
        summary: "name the topic to which brokers write a share group's dead letters",
        load: () => import('../commands/dead-letters-enable.ts'),
      },
    ],
  },
  {
    name: 'user',
    summary: 'add, list and delete the users who authenticate with a password (SCRAM)',
    examples: ['millrace user add billing --generate', 'millrace user list'],
    commands: [
      { name: 'add', summary: 'add a user', load: () => import('../commands/user-add.ts') },
      {
        name: 'set-password',
        summary: "change a user's password",
        load: () => import('../commands/user-set-password.ts'),
      },
      { name: 'list', summary: 'list users', load: () => import('../commands/user-list.ts') },
      { name: 'delete', summary: 'delete users', load: () => import('../commands/user-delete.ts') },
    ],
  },
  {
    name: 'acl',
    summary: 'manage ACLs, which authorize users',
    examples: [
      'millrace acl add billing --consumer --topic orders --group billing',
      'millrace acl check billing --operation read --topic orders',
    ],
    commands: [
      { name: 'list', summary: 'list ACLs', load: () => import('../commands/acl-list.ts') },
      {
        name: 'add',
        summary: 'allow or deny something to a user',
        load: () => import('../commands/acl-add.ts'),
      },
      { name: 'delete', summary: "delete a user's ACLs", load: () => import('../commands/acl-delete.ts') },
      {
        name: 'check',
        summary: 'say whether a user may do something, and which rule decides',
        load: () => import('../commands/acl-check.ts'),
      },
    ],
  },
  {
    name: 'quota',
    summary: 'limit the bytes and the request time of users and client ids',
    examples: ['millrace quota set --user billing --produce-rate 10MB', 'millrace quota list'],
    commands: [
      { name: 'list', summary: 'list quotas', load: () => import('../commands/quota-list.ts') },
      {
        name: 'set',
        summary: 'set quotas of a user or client id',
        load: () => import('../commands/quota-set.ts'),
      },
      {
        name: 'delete',
        summary: 'delete quotas of a user or client id',
        load: () => import('../commands/quota-delete.ts'),
      },
    ],
  },
  {
    name: 'log',
    summary: 'inspect the files of a data directory, and repair them',
    examples: ['millrace log verify ./data'],
    commands: [
      {
        name: 'dump',
        summary: 'print the record batches of a segment file, and check their CRC',
        load: () => import('../commands/log-dump.ts'),
      },
      {
        name: 'verify',
        summary: 'check that a data directory, a partition or a segment is intact and complete',
        load: () => import('../commands/log-verify.ts'),
      },
      {
        name: 'repair',
        summary: "show which records a stopped node's logs have lost, and accept the loss",
        load: () => import('../commands/log-repair.ts'),
      },
    ],
  },
  {
    name: 'perf',
    summary: 'measure throughput and latency',
    examples: ['millrace perf produce bench --create-partitions 2'],
    commands: [
      {
        name: 'produce',
        summary: 'records per second into a topic',
        load: () => import('../commands/perf-produce.ts'),
      },
      {
        name: 'consume',
        summary: 'records per second out of a topic',
        load: () => import('../commands/perf-consume.ts'),
      },
      {
        name: 'latency',
        summary: 'time from sending a record to consuming it, at a steady rate',
        load: () => import('../commands/perf-latency.ts'),
      },
    ],
  },
  {
    name: 'kafka-tool',
    summary: "stand in for one of Kafka's scripts, such as kafka-topics",
    load: () => import('../commands/kafka-tool.ts'),
  },
  {
    name: 'config',
    summary: 'the configuration of a broker or controller',
    examples: ['millrace config docs', 'millrace config check --config server.properties'],
    commands: [
      {
        name: 'check',
        summary: 'print the effective configuration and check its certificates, without starting',
        load: () => import('../commands/config-check.ts'),
      },
      {
        name: 'docs',
        summary: 'list every key with type, bounds, default and meaning',
        load: () => import('../commands/config-docs.ts'),
      },
      {
        name: 'secrets',
        summary: 'generate certificates and passwords for trying out a secured cluster',
        load: () => import('../commands/config-secrets.ts'),
      },
    ],
  },
  {
    name: 'completion',
    summary: 'print the script that completes commands, flags and names in a shell',
    load: () => import('../commands/completion.ts'),
  },
]
