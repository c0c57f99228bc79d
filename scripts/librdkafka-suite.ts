/**
 * Runs librdkafka's own tests against three brokers, and prints which passed, failed and were left out. Exits with 1
 * when one failed. Fetches and builds librdkafka first, once, which takes some minutes.
 *
 *   node --conditions=source scripts/librdkafka-suite.ts [0102 0113 …] [--jobs 2] [--clusters default,noautocreate,secured]
 *     [--group-protocol classic|consumer] [--bootstrap HOST:PORT,…] [--timeout-multiplier 1]
 *
 * Numbers select tests. Without numbers, `--group-protocol consumer` runs only the tests that use groups. On a busy machine,
 * `--timeout-multiplier` stretches the time limits of the tests without a login.
 *
 * The tests need three clusters: one that creates topics on first use, one that does not, and one
 * with TLS, logins and ACLs. `--bootstrap` uses running brokers, such as Apache Kafka's, for the first, and leaves out the
 * others. Needs gcc, make, python3, openssl, a JDK and Debian's libssl-dev, zlib1g-dev, libzstd-dev, libcurl4-openssl-dev
 * and rapidjson-dev. Each test's output is in .cache/librdkafka/logs.
 */
import { Cluster } from '../test/rig/cluster.ts'
import { PATIENT } from '../test/rig/patient-settings.ts'
import { refuseArguments, scriptArguments } from '../test/rig/script-arguments.ts'
import { builtSuite } from './librdkafka/built-suite.ts'
import { partial } from './librdkafka/missing-features.ts'
import { startSecuredCluster } from './librdkafka/secured-cluster.ts'
import { lastSecuredTests, type SecuredTest, securedTests } from './librdkafka/secured-tests.ts'
import {
  runTests,
  type Scenario,
  type TestResult,
  testNumbers,
  usesGroups,
} from './librdkafka/test-runner.ts'

const CLUSTERS = ['default', 'noautocreate', 'secured']
const SETTINGS = {
  ...PATIENT,
  'num.partitions': '4',
  // In test 0113, a member that stops polling does not leave. Its session must end well within the test's 30 s.
  'group.consumer.session.timeout.ms': '10000',
  // Test 0113 creates two topics 2 s after its members join, and fails if only one heartbeat falls between the two.
  'group.consumer.heartbeat.interval.ms': '3000',
  // Tests 0173 and 0176 give their groups short acquisition locks.
  'group.share.min.record.lock.duration.ms': '1000',
  'auto.create.topics.enable': 'true',
}
/** Test 0101 expects these names. */
const RACKS = new Map([1, 2, 3].map((id) => [id, { 'broker.rack': `RACK${id}` }]))

const { values, positionals } = scriptArguments(import.meta.filename, {
  allowPositionals: true,
  options: {
    jobs: { type: 'string', default: '2' },
    clusters: { type: 'string', default: CLUSTERS.join() },
    'group-protocol': { type: 'string', default: 'classic' },
    bootstrap: { type: 'string' },
    'timeout-multiplier': { type: 'string', default: '1' },
  },
})
const clusters = values.clusters.split(',')
if (!clusters.every((name) => CLUSTERS.includes(name)))
  refuseArguments(import.meta.filename, `--clusters takes ${CLUSTERS.join(', ')}; not ${values.clusters}`)
const protocol =
  (['classic', 'consumer'] as const).find((name) => name === values['group-protocol']) ??
  refuseArguments(
    import.meta.filename,
    `--group-protocol takes classic or consumer; not ${values['group-protocol']}`,
  )

const suite = builtSuite()
const numbers =
  positionals.length > 0
    ? positionals
    : testNumbers(suite).filter((number) => protocol === 'classic' || usesGroups(suite, number))
const openNumbers = numbers.filter((number) => securedTests.every((test) => test.number !== number))
const results: TestResult[] = []

if (values.bootstrap !== undefined) {
  await runOpen('default', values.bootstrap)
} else {
  for (const scenario of ['default', 'noautocreate'] as const) {
    if (!clusters.includes(scenario) || openNumbers.length === 0) continue
    const settings = { ...SETTINGS, 'auto.create.topics.enable': scenario === 'default' }
    await using cluster = await Cluster.start({ controllers: 1, settings, ownSettings: RACKS })
    await runOpen(scenario, cluster.bootstrap)
  }
  if (clusters.includes('secured')) await runSecured()
}
const [passed, failed, leftOut] = (['passed', 'failed', 'left out'] as const).map((state) =>
  results.filter((result) => result.state === state),
)
console.log(`\n${passed!.length} passed, ${failed!.length} failed, ${leftOut!.length} left out`)
for (const result of [...failed!, ...leftOut!]) console.log(lineOf(result))
process.exitCode = failed!.length === 0 ? 0 : 1

function runOpen(scenario: Scenario, bootstrap: string): Promise<void> {
  const client = { 'bootstrap.servers': bootstrap, 'test.timeout.multiplier': values['timeout-multiplier'] }
  const place = { suite, scenario, protocol, client }
  return runAll(openNumbers, (number) => runTests(number, place, partial(protocol)[number]))
}

async function runSecured(): Promise<void> {
  const stages = [securedTests, lastSecuredTests].map((tests) =>
    tests.filter(({ number }) => numbers.includes(number)),
  )
  if (stages.flat().length === 0) return
  await using running = new AsyncDisposableStack()
  const { clients, env } = await startSecuredCluster(running, SETTINGS)
  const run = async ({ number, login, part }: SecuredTest): Promise<TestResult[]> => {
    const found = await runTests(
      number,
      { suite, scenario: 'default', protocol, client: clients[login], env },
      part,
    )
    return found.map((result) => ({ ...result, name: `${result.name} (${login})` }))
  }
  for (const tests of stages) await runAll(tests, run)
}

async function runAll<T>(tests: readonly T[], run: (test: T) => Promise<TestResult[]>): Promise<void> {
  const waiting = [...tests]
  const work = async (): Promise<void> => {
    for (let test = waiting.shift(); test !== undefined; test = waiting.shift()) {
      for (const result of await run(test)) {
        results.push(result)
        console.log(lineOf(result))
      }
    }
  }
  await Promise.all(Array.from({ length: Number(values.jobs) }, work))
}

function lineOf({ name, state, seconds, note }: TestResult): string {
  return `${state.padEnd(8)}  ${name.padEnd(46)}  ${seconds.toFixed(1).padStart(5)} s  ${note}`.trimEnd()
}
