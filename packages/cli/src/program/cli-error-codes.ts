/** Declares the codes that only the command line reports. docs/reference/errors.md is generated from the table. */
import type { MillraceErrorCode } from '@millrace/client'
import type { StartupErrorCode } from '@millrace/server'

export type CliErrorCode = keyof typeof CLI_ERROR_CODES | MillraceErrorCode | StartupErrorCode

export const CLI_ERROR_CODES = {
  AMBIGUOUS_VOTER: [
    'Two data directories follow the quorum under one node id.',
    'Name one with `--directory-id`.',
  ],
  BACKUP_AMBIGUOUS: [
    'A restore could mean more than one backup.',
    'Name one of the listed backups with `--backup`.',
  ],
  BACKUP_AT_RISK: [
    'Backups fail or are overdue, or a partition cannot use object storage.',
    'Correct what the message names.',
  ],
  BACKUP_DAMAGED: ['Objects of a backup are missing or damaged.', 'Run `millrace backup now --full`.'],
  BACKUP_PARTIAL: [
    'A backup has some partitions only in an earlier state.',
    'Correct what the message names, and run `millrace backup now`.',
  ],
  BAD_ENCODING: ["The input's text encoding is not supported.", 'Convert it to UTF-8.'],
  BAD_LINE: ['A line of the input is not a valid record.', 'Correct the line that the message names.'],
  BREAKS_APPLICATION: [
    "The change [would lose data or stop an application](../operate/application-topics.md#what-needs---force), or the check can't tell. Nothing was changed.",
    'Run the command that the hint names, or add `--force`.',
  ],
  BROKER_RUNNING: ['The broker to unregister is still running.', 'Stop it, and repeat the command.'],
  BROKERS_DOWN: [
    'A broker that should hold replicas is not up.',
    'Start it, or leave it out of `--brokers`.',
  ],
  BACKUP_NOT_DELETED: [
    '`backup delete` has left a backup, or objects that no backup needs, in the bucket.',
    'Fix the cause that the message names, and repeat the command.',
  ],
  BACKUP_IN_USE: [
    'A restored cluster or topic has pinned the backup.',
    'Wait until it releases the pin. For a discarded cluster, run `millrace backup unpin ID --cluster CLUSTER`.',
  ],
  BUCKET: [
    "The bucket can't be read, or it lacks the backup.",
    'Check its address, the variables `AWS_*`, and `millrace backup list`.',
  ],
  CLEAN_UP_FAILED: [
    'A command that ended early could not cancel its moves or remove its throttles.',
    'Run `millrace cluster rebalance --cancel`.',
  ],
  CONFIRMATION_REQUIRED: [
    'An unclean election or a purge loses records, and there is no terminal to ask in.',
    'Add `--yes` to accept that.',
  ],
  COPY_INCOMPLETE: [
    "A group's topic is missing in the new cluster, or ends with other records than in the old one.",
    'Stop the producers, let MirrorMaker catch up, and repeat the command.',
  ],
  CORRUPTION_UNREPAIRED: [
    'A scrub has ended, and some corruption is not repaired.',
    '`millrace scrub status` lists the ranges and the remedy.',
  ],
  DAMAGED: ['The check has found damaged files.', 'Look into a segment with `millrace log dump`.'],
  DATA_FOLDER_GONE: ['The directory of `millrace dev` was removed while it ran.', 'Start a new cluster.'],
  DEFECT: ['Millrace has a bug.', 'Report it, with the stack that `MILLRACE_DEBUG=1` prints.'],
  DENIED: [
    'The user lacks a permission that `acl check` asked about.',
    'Change the ACLs if the user needs it.',
  ],
  DEV_CLUSTER_LARGER: [
    "The directory's cluster has more nodes than you asked for.",
    'Leave the number out, or use another directory.',
  ],
  DEV_NODE_FAILED: ['A node of `millrace dev` does not start.', 'Read its output in the message.'],
  DEV_NOT_READY: ['The brokers of `millrace dev` were not ready in time.', "Read the nodes' logs."],
  EMPTY: ['The topic to measure has no records.', 'Write some with `millrace perf produce`.'],
  FILE: ["A file can't be read or written.", 'Check its path and permissions.'],
  IMPORT_CONFLICT: [
    'An id or version means different schemas in the two registries.',
    'Import into an empty registry.',
  ],
  IMPORT_MODE_LEFT: [
    "An import could not restore the registry's mode.",
    'Set it with `millrace schema config --mode`.',
  ],
  INCOMPATIBLE_SCHEMA: [
    "A schema breaks its subject's compatibility level.",
    'Change it as the message suggests.',
  ],
  INTERRUPTED: [
    'A signal ended the command before its work was done.',
    'Run the command that the hint names.',
  ],
  INVALID_FILE: ['A file has the wrong form or encoding.', 'Correct what the message names.'],
  INVALID_SCHEMA: ['A schema is invalid, or an import is missing.', 'Correct what the message names.'],
  LAST_VOTER: ["The only voter can't be removed.", 'Add another voter first.'],
  MAY_BE_ALIVE: [
    'The transaction to abort may still be running.',
    'Add `--force` only if you are sure that it hangs.',
  ],
  NO_ACTIVE_CONTROLLER: ['No controller is active.', 'Start a majority of the controllers.'],
  NO_BACKUP: ['The cluster has no backup yet.', 'Run `millrace backup now`.'],
  NO_BUCKET: ['The cluster has no object storage.', 'Set `remote.storage.url` on all brokers.'],
  NO_SEGMENTS: ['The directory has no segment files.', "Name the broker's data directory."],
  NO_SUCH_FILE: ['The path does not exist.', 'Correct it.'],
  NOT_A_FILE: ['The path is a directory.', 'Name a file.'],
  NOT_A_FOLDER: [
    'The path is not a directory.',
    'Name a directory, or use `millrace log dump` for one file.',
  ],
  NOT_A_SEGMENT: ['The file holds no record batches.', "Name a `.log` file in a partition's directory."],
  NOT_READABLE: ['This user may not read the path.', 'Change its permissions, or the user.'],
  PARTITIONS_WITHOUT_LEADER: [
    "Replicas can't be moved, because their partitions have no leader.",
    'Start a broker that holds them.',
  ],
  PASSWORD_FILE: ["The file of `--password-file` can't be read.", 'Check its path and permissions.'],
  QUOTA_NOT_FOUND: ['There is no such quota.', 'See `millrace quota list`.'],
  REASSIGNMENT_CANCELLED: [
    'Partitions ended on other brokers than the move asked for.',
    'Check `millrace partition list`, and move them again.',
  ],
  REASSIGNMENT_STALLED: [
    'New replicas do not catch up.',
    'Raise `--throttle` above the write rate, and check that all brokers are up and have room.',
  ],
  RECORDS_MISSING: [
    'Records of a latency measurement did not arrive in time.',
    'Check the cluster, or lower the rate.',
  ],
  REGISTRY_DENIED: [
    'The schema registry rejects the credentials or the request.',
    'Check the credentials and the ACLs.',
  ],
  RETRY_TOPICS_OVERLAP: [
    'The ACLs for one group or scheduler would also cover the topics, the group or the transactional ids of [one with a similar name](../operate/permissions.md#similar-names). Nothing was changed.',
    'Follow the hint, and repeat the command.',
  ],
  SCHEDULED_MESSAGE_NOT_FOUND: [
    'No scheduled message has this id. It may have been sent.',
    'See `millrace schedule list`.',
  ],
  SCHEMA_NOT_FOUND: ['There is no such subject, version or id.', 'See `millrace schema list --deleted`.'],
  SCRUB_INCOMPLETE: [
    'A node did not respond, or could not read a log.',
    'Fix the cause that the output names, and repeat the command.',
  ],
  SECRETS_UNWRITABLE: ["The generated secrets can't be stored.", 'Choose a directory that you may write to.'],
  TOO_FEW_BROKERS: ['A topic has more replicas than there would be brokers left.', 'Add a broker first.'],
  UNHEALTHY: [
    '`cluster health` has found a problem, or could not complete its checks.',
    'Follow the advice that it prints for each problem.',
  ],
  UNKNOWN_ENDPOINT: ["The quorum does not know the new voter's address.", 'Name it, as the hint shows.'],
  UNKNOWN_OBSERVER: ['No such node follows the quorum.', 'Start the controller first.'],
  UNSAFE_TO_STOP: [
    'Without this node, a partition would have too few in-sync replicas, or the controllers no majority.',
    'Let the other nodes catch up, or add replicas.',
  ],
  USAGE: ['The command was called wrongly.', 'See its `--help`.'],
  USER_ALREADY_EXISTS: ['The user exists.', 'Use `millrace user set-password`.'],
} satisfies Record<string, [meaning: string, remedy: string]>
