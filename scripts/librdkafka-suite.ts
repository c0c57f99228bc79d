/**
 * Runs librdkafka's own tests against three brokers, and prints which passed, failed and were left out. Exits with 1
 * when one failed. Fetches and builds librdkafka first, once, which takes some minutes.
 *
 *   node --conditions=source scripts/librdkafka-suite.ts [0102 0113 …] [--jobs 2] [--bootstrap HOST:PORT,…]
 *
 * Numbers select tests. `--bootstrap` uses running brokers, such as Apache Kafka's, instead of a new cluster; tests
 * that need topic auto-creation turned off are then left out. Needs gcc, make, python3 and Debian's libssl-dev,
 * zlib1g-dev, libzstd-dev, libcurl4-openssl-dev and rapidjson-dev. Each test's output is in .cache/librdkafka/logs.
 */
import { Cluster } from '../test/rig/cluster.ts'
import { scriptArguments } from '../test/rig/script-arguments.ts'
import { builtSuite } from './librdkafka/built-suite.ts'
import { runTests, type TestPlace, type TestResult, testNumbers } from './librdkafka/test-runner.ts'

const { values, positionals } = scriptArguments(import.meta.filename, {
  allowPositionals: true,
  options: { jobs: { type: 'string', default: '2' }, bootstrap: { type: 'string' } },
})

const suite = builtSuite()
const numbers = positionals.length > 0 ? positionals : testNumbers(suite)
const results: TestResult[] = []

if (values.bootstrap !== undefined) {
  await runAll({ suite, scenario: 'default', bootstrap: values.bootstrap })
} else {
  for (const scenario of ['default', 'noautocreate'] as const) {
    await using cluster = await Cluster.start({
      settings: {
        'num.partitions': 4,
        'default.replication.factor': 3,
        'auto.create.topics.enable': scenario === 'default',
      },
    })
    await runAll({ suite, scenario, bootstrap: cluster.bootstrap })
  }
}
const [passed, failed, leftOut] = (['passed', 'failed', 'left out'] as const).map((state) =>
  results.filter((result) => result.state === state),
)
console.log(`\n${passed!.length} passed, ${failed!.length} failed, ${leftOut!.length} left out`)
for (const result of [...failed!, ...leftOut!]) console.log(lineOf(result))
process.exitCode = failed!.length === 0 ? 0 : 1

async function runAll(place: TestPlace): Promise<void> {
  const waiting = [...numbers]
  const work = async (): Promise<void> => {
    for (let number = waiting.shift(); number !== undefined; number = waiting.shift()) {
      for (const result of await runTests(number, place)) {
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
