/** Where the programs of a release get another result today, and which sentence of the changelog tells their users. */
import type { Result } from './result-reporter.ts'

/** Tests by the end of their file's path and a part of their title, or the clients' tests by how they fail. */
type Tests = { readonly file: string; readonly title: string } | { readonly failure: RegExp }

interface Difference {
  /** It must be in a section on a later version. */
  readonly sentence: string
  readonly tests?: readonly Tests[]
  /** The manual's examples that no longer compile, as `PAGE:LINE`. */
  readonly examples?: readonly string[]
}

/** These are messages of JavaScript, not ours. */
const CRASH = /Cannot read properties|is not a function/

/** @param isOfClient false for an example or a program of the manual, whose output is its result */
export function matches(tests: Tests, { file, title, failure }: Result, isOfClient: boolean): boolean {
  if ('failure' in tests) return isOfClient && tests.failure.test(failure ?? '') && !CRASH.test(failure!)
  return file.endsWith(`/${tests.file}.test.ts`) && title.includes(tests.title)
}

const of = (file: string, ...titles: string[]): Tests[] => titles.map((title) => ({ file, title }))

const RETRY_DELAY: Difference = {
  sentence: "no longer waits a retry topic's whole delay again for each message",
  tests: of('run/failed-attempts', 'a retry is due one delay after it was written'),
}

const SHARED_CONNECTIONS: Difference = {
  sentence: 'The consumers of a process [share connections]',
  // It needs the assignment that its seed gave. With the seeds 2 to 5, it fails in 0.5.0 too.
  tests: of('run/deploys', 'a passed-on retry visits each partition'),
}

const EARLIEST: Difference = {
  sentence: "`'earliest'` and `'latest'` work wherever a position is named.",
  // It expects listOffsets to reject that name.
  tests: of('admin/admin', '"at":"earliest"'),
}

const TESTKIT_REPLICAS: Difference = {
  sentence: "The testkit's `createTopic` obeys `replicationFactor`, which it used to ignore.",
  // It asks for one replica, kills that replica's broker, and then reads the topic.
  tests: of('transactions/coordinator', 'a commit whose coordinator dies before a marker is written'),
}

/** These tests close runs at once, and expect no further warning. */
const UNSTARTED_RUN: Difference = {
  sentence: 'a run that ends before it starts',
  tests: of('test/consumer', 'each method warns of an option that it ignores'),
}

/** By release. The entries of a release that is no longer tested have no effect, and can be deleted. */
export const EXPECTED_DIFFERENCES: Readonly<Record<string, readonly Difference[]>> = {
  '0.5.0': [
    EARLIEST,
    TESTKIT_REPLICAS,
    UNSTARTED_RUN,
    {
      ...UNSTARTED_RUN,
      tests: of('transform/transform-commits', 'one consumer may have a run and a transform'),
    },
    {
      sentence: 'The messages of timeouts, unknown options and invalid positions are reworded.',
      tests: [
        ...of('test/reader', 'options > a start at', 'is refused without options'),
        ...of('work/work', 'for the options {"from":{"offset":5}}'),
        ...of('admin/security-operations', 'has no field "topic"', 'has no field "client"'),
        ...of('cluster/secure-cluster', 'has the rights that the test gave it'),
      ],
    },
    {
      sentence: 'aggregates and pipelines take class instances and values with `toJSON`',
      // It expects a pipeline to stop at a RegExp.
      tests: of('steps/stateless-steps', 'stops at the record, if value that reaches the step k'),
    },
    {
      sentence: 'dead-lettered after five crashes instead of four',
      tests: of('work/work', 'that kills the process becomes a dead letter'),
    },
    {
      sentence: 'A backoff keeps its attempt number and due time through a deploy',
      // It expects a closing worker to release a job whose backoff is now stored.
      tests: of('work/work', 'releases those that wait for a retry'),
    },
    SHARED_CONNECTIONS,
    RETRY_DELAY,
    {
      sentence: "An ACL's host can be an [address range]",
      // It expects the client to reject a range.
      tests: of('admin/security-operations', 'is not sent: one IP address'),
    },
    {
      sentence: "`removedSteps` deletes a step's open windows, timers and join records",
      tests: of('task/pipeline-deploys', 'and keeps them for a rollback'),
    },
    {
      sentence: 'The unread records of a removed `keyBy` go to the late topic',
      tests: of(
        'task/pipeline-deploys',
        'if a removed keyBy has unread records',
        'if an older member leaves unread records behind',
      ),
    },
    {
      sentence: 'stop the run after five minutes instead of at its start',
      tests: of('task/pipeline-deploys', 'if a keyBy is removed together with open windows'),
    },
    {
      sentence: '[Pipelines](docs/build/pipelines.md) can branch',
      // It expects an error if a stream is used twice.
      tests: of('stage-planner', 'read orders only once'),
    },
    {
      sentence: 'The limit of 32 stores applies between two `keyBy` steps.',
      // The error has other words.
      tests: of('stage-planner', 'its steps need 33'),
    },
    {
      sentence: 'A run warns of any',
      // The warning has other words.
      tests: of('time/writer-watch', 'warns of a writer that stands still'),
    },
    {
      sentence: 'a quarter to three fifths of the CPU time',
      // It waits for a read of its damaged file, and a new key no longer needs one.
      tests: of('task/restore', 'if its disk damages every file'),
    },
  ],
  '0.4.0': [
    EARLIEST,
    TESTKIT_REPLICAS,
    UNSTARTED_RUN,
    SHARED_CONNECTIONS,
    RETRY_DELAY,
    {
      sentence: "Messages and log lines use Kafka's terms",
      // There is a message, but with other words. The same tests of 0.5.0 have the new words, and no such entry.
      tests: [
        { failure: /to throw error (matching|including) .* but got|expected ['"].+ to (contain|match) / },
        { failure: /^(?!.*expected \[\] to)[^]*\n-.* String(Containing|Matching) / },
        ...of('secure-dev', 'lets nobody in without a login'),
      ],
    },
    {
      sentence: 'Many exports of the internal packages have new names',
      examples: ['packages/sim/README.md:14'],
      // It replaces a method of the unpublished interface of state files.
      tests: of('state/restore', 'if its disk damages every file'),
    },
    {
      sentence:
        'Output gets the header `millrace.time`, unless you set `timeHeader: false`. So do redrives to the source.',
      tests: of('failures/redrive', 'the source gets the original record'),
    },
    {
      sentence: 'A redrive sends a message once, even if crashes wrote its dead letter several times.',
      // These tests write one message's dead letter several times, or expect that no earlier letter is read.
      tests: [
        ...of('failures/redrive', 'it ends where the topic ended at its start'),
        ...of('failures/letter-call', 'a marker is no letter'),
        ...of('failures/letter-edit', 'only the group gets the edit'),
        ...of('failures/dead-letters', 'without a fetch of the earlier ones'),
      ],
    },
    {
      sentence:
        'the member ids of the consumer protocol include a summary of the topics that existed at startup',
      // The consumer reads them with ConsumerGroupDescribe, which the fake broker of 0.4.0 lacks.
      tests: of(
        'group/consumer-protocol',
        "starts from: 'end' at the time",
        'only for a start at the end: end',
      ),
    },
    {
      sentence: 'A consumer [waits 15 seconds for the repair]',
      tests: of(
        'delivery/odd-batches',
        'an old message with a wrong checksum',
        'what lies before a broken batch',
      ),
    },
    {
      sentence: 'warn where the change may be deliberate',
      tests: of('read-back-check', 'a schema for the key alone', 'a schema for the value alone'),
    },
    {
      sentence: 'Stateless transforms commit a watermark, also when idle.',
      // They call DescribeTransactions for it, which the scripted coordinator of this file lacks.
      tests: of('transform/transform-commits', ''),
    },
    {
      sentence: 'A record beyond `futureMaxMs` fails only if you set that option or `onFailure`.',
      tests: of('state/aggregate-stage', 'stops at a message that it cannot count: 2'),
    },
    {
      sentence: 'Wrong clocks and failed records advance no watermark.',
      tests: of('state/aggregate-stage', 'names a record from the future'),
    },
    {
      sentence: 'Give upstream transforms `outputs`, and your `time` and `idleMs`.',
      tests: of('state/plan-state', 'refuses arguments that cannot work: 8'),
    },
    {
      sentence:
        "`from: 'end'` reads awaited topics, added partitions and recreated topics from their beginning",
      tests: of('reader-status', 'a topic that one broker does not know yet'),
    },
    {
      sentence: 'while the controllers and one follower are down',
      tests: of('simulation/cut-off-leader', 'a leader without controllers names its end'),
    },
  ],
}
