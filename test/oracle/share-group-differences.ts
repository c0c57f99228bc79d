/** The intended differences in the scenarios of share groups (KIP-932). */
import { type AcceptedDifference, differing } from './accepted-differences.ts'

const MARKERS = 'the broker archives transaction markers itself, so that no client has to report them as gaps'

export const shareGroupDifferences: readonly [string, AcceptedDifference][] = [
  differing(
    'share groups: the previous epoch counts, and others are fenced',
    'the lost response may have had the assignment, so it is sent again',
    { 3: "owner beats in the previous epoch: NONE 'owner' 'an epoch' true 'an assignment'" },
  ),
  differing(
    "share dead letters: a record's own headers",
    'a copied record keeps its headers, without which a redrive would alter it; Kafka drops them',
    {
      3: 'null v new -1 trace=t __dlq.errors.topic=t __dlq.errors.partition=0 __dlq.errors.offset=0 __dlq.errors.group=GROUP __dlq.errors.delivery.count=1 __dlq.errors.message=Offset rejected by client.',
    },
  ),
  differing(
    'share offsets: they are deleted with their topic',
    'the group needs every record of a recreated topic; Kafka treats it as a topic that the group has never read',
    { 4: "offsets v1: NONE 'u:0 NONE start 0 lag 0'" },
  ),
  differing('share sessions: bad ids are rejected', 'no group can have an empty id', {
    3: 'a opens with an empty group id: INVALID_REQUEST',
    4: 'a acknowledges with an empty group id: INVALID_REQUEST',
  }),
  differing(
    'share sessions: a topic of the session is deleted',
    "a session gives the same error as a first fetch; Kafka's has cached the topic's name, and looks that up",
    {
      3: "a fetches: NONE 'u:0 UNKNOWN_TOPIC_ID'",
    },
  ),
  differing(
    'share sessions: a fetch for a group that does not exist',
    'a share-partition without state has no records yet; the next heartbeat of a member creates the state',
    { 1: 'a fetches: NONE' },
  ),
  differing(
    'share acquisition: MaxRecords with whole batches',
    'a response has only the batches with acquired records; Kafka also sends those in between',
    { 7: "b takes 4: NONE 't:0 4-5x2,16-19x1 in [4-7,16-19]'" },
  ),
  differing(
    'share acquisition: the limit of record locks, with a record limit',
    'with a record limit, the limit of locks is exact; Kafka lets a second fetch take the rest of the batch',
    { 2: 'b fetches: NONE', 4: "b acquires: NONE 't:0 100-159x1 in [60-119,120-179]'" },
  ),
  differing(
    'share acquisition: one slow record at the limit of record locks',
    'only unfinished records count, so one slow record does not stop its partition; Kafka counts from the start offset',
    { 3: "a fetches: NONE 't:0 100-149x1 in [100-149]'" },
  ),
  differing(
    'share acquisition: odd limits and modes',
    'a bad request is a mistake of the client, not an unknown error of the server',
    { 2: 'mode 2: INVALID_REQUEST' },
  ),
  differing(
    'share acquisition: a group that starts at the latest offset',
    'the group starts where the log ended at the assignment; Kafka skips what is produced until the first fetch',
    { 1: "a fetches: NONE 't:0 0-2x1 in [0-2]'", 4: 'lag: NONE 4' },
  ),
  differing(
    'share acquisition: the start offset follows the start of the log',
    'a deleted record is not acquired; Kafka acquires the whole batch that has the start of the log',
    { 4: "a acquires: NONE 't:0 9-15x1 in [8-11,12-15]'" },
  ),
  differing('share acquisition: read_uncommitted delivers open and aborted transactions', MARKERS, {
    1: "a acquires: NONE 't:0 0-0x1,2-2x1,4-6x1 in [0-0,2-2,4-4,5-5,6-6]'",
  }),
  differing('share acquisition: read_committed skips aborted transactions, and stops at open ones', MARKERS, {
    1: "a acquires: NONE 't:0 0-0x1,4-4x1 in [0-0,4-4]'",
    2: "a sends 0-0=accept 4-4=accept: NONE 't:0 NONE'",
    5: "a acquires: NONE 't:0 5-6x1 in [5-5,6-6]'",
    6: "a sends 5-6=accept: NONE 't:0 NONE'",
  }),
  differing(
    'share acquisition: a compacted topic',
    'the broker archives the offsets between batches itself',
    {
      1: "a acquires: NONE 't:0 0-1x1,3-4x1 in [0-1,3-4]'",
      2: "a sends 0-1=accept,gap 3-4=accept,accept: NONE 't:0 NONE'",
    },
  ),
  differing(
    'share acknowledgements: malformed batches are rejected, and change nothing',
    'batches that overlap by one offset are as malformed as those that overlap by more',
    { 11: "a sends 0-3=accept 3-5=accept: NONE 't:0 INVALID_REQUEST'" },
  ),
  differing(
    'share offsets: they are described',
    "the start offset is current; Kafka's is from before the last acknowledgement",
    {
      4: "offsets v1: NONE 't:0 NONE start 2 lag 3' 't:1 NONE start -1 lag -1'",
      5: "offsets v0: NONE 't:0 NONE start 2 lag -1' 't:1 NONE start -1 lag -1'",
      8: "offsets v1: NONE 't:0 NONE start 2 lag 7'",
    },
  ),
  differing(
    'share offsets: a group that does not exist',
    'an empty group id is described like any unknown group, with or without topics',
    { 5: "offsets v1: NONE 't:0 NONE start -1 lag -1'" },
  ),
  differing(
    'share offsets: unknown topics and odd offsets are altered',
    'a lag is never negative, and an offset below −1 has no meaning',
    {
      8: "offsets v1: NONE 't:0 NONE start 100 lag 0'",
      11: "alter {t:[[0,-2]]}: NONE 't:0 INVALID_REQUEST'",
      12: "offsets v1: NONE 't:0 NONE start -1 lag -1'",
    },
  ),
]
