/** The outbox's ledger behind PgBouncer, on Apache Kafka, and with the two relays that are known to be wrong. */
import { beforeAll, describe, expect, it } from 'vitest'
import { KafkaCluster } from '../rig/kafka-cluster.ts'
import { findPostgres, type Postgres, startPgBouncer, startPostgres } from '../rig/postgres.ts'
import { findKcat, findTool } from '../rig/tool.ts'
import {
  BROKER_SETTINGS,
  EXACT,
  type Outcome,
  runLedger,
  startMillrace,
  type Trial,
} from './outbox/ledger.ts'

const [programs, kcat, pgBouncer] = [findPostgres(), findKcat(), findTool('pgbouncer', 'pgbouncer')]
let postgres: Postgres

async function run(trial: Pick<Trial, 'brokers'> & Partial<Trial>): Promise<Outcome> {
  const outcome = await runLedger({ postgres, port: postgres.port, kcat: kcat!, ...trial })
  console.log(expect.getState().currentTestName, outcome)
  expect(outcome.committed).toBeGreaterThan(0)
  return outcome
}

describe.skipIf(programs === null || kcat === null)(
  'with killed and frozen relays, brokers and database',
  () => {
    beforeAll(async () => {
      postgres = await startPostgres(programs!)
      return () => postgres[Symbol.asyncDispose]()
    })

    it.skipIf(pgBouncer === null)(
      'the topic has exactly the committed rows behind PgBouncer, on three brokers',
      async () => {
        await using brokers = await startMillrace(3)
        await using bouncer = await startPgBouncer(pgBouncer!, postgres.port)
        expect(await run({ brokers, port: bouncer.port })).toMatchObject(EXACT)
      },
    )

    // Kafka 4.4.0 loses a committed transaction if its broker is killed before it has written the markers (KAFKA-20734).
    it('the topic has exactly the committed rows on Apache Kafka 4.2', async () => {
      await using kafka = await KafkaCluster.start({
        name: 'outbox',
        nodes: 1,
        version: '4.2',
        settings: BROKER_SETTINGS,
      })
      const brokers = {
        bootstrap: `127.0.0.1:${kafka.port(1)}`,
        count: 1,
        crash: () => kafka.kill(1).then(() => kafka.spawn(1)),
        signal: (signal: NodeJS.Signals) => void process.kill(kafka.pid(1), signal),
      }
      expect(await run({ brokers })).toMatchObject(EXACT)
    })

    it.each([
      ['outbox-cursor', 'lost'],
      ['outbox-checkpoint-unread', 'repeated'],
    ] as const)('with the planted bug %s, rows are %s', async (mutant, harm) => {
      await using brokers = await startMillrace(1)
      expect((await run({ brokers, mutant }))[harm]).toBeGreaterThan(0)
    })
  },
)
