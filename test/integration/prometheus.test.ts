/** Prometheus' own tool judges what nodes export, and the alert rules of docs/reference/metrics.md and of the chart. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startEmbeddedServer } from '../../packages/server/src/index.ts'
import { alerts } from '../../packages/server/src/http/metrics/reference.ts'
import { root } from '../rig/broker-process.ts'
import { renderChart } from '../rig/helm.ts'
import { findTool, runTool } from '../rig/tool.ts'

const promtool = findTool('promtool', 'prometheus')

const ACTIVE = 'kafka_controller_kafkacontroller_activecontrollercount'
const LAST_SEEN = 'millrace_security_transition_client_last_seen_timestamp_seconds'
const LAG = 'kafka_consumergroup_lag{consumergroup="billing",topic="orders"}'
const STALLED = 'millrace_consumergroup_stalled_seconds{consumergroup="billing",topic="orders"}'
const MEMBERS = 'kafka_consumergroup_members{consumergroup="billing"}'
const BACKUP_AGE = 'millrace_backup_age_seconds'
const BACKUP_INTERVAL = 'millrace_backup_interval_seconds'
const UNCLEAN = 'kafka_controller_controllerstats_uncleanleaderelections_total'
const LOOP_LAG = 'nodejs_eventloop_lag_seconds{thread="shard 0",quantile="0.99"}'
const PAST_END = 'millrace_consumergroup_past_end_partitions{consumergroup="billing",topic="orders"}'
const LATE = 'millrace_consumergroup_late_records_total{consumergroup="billing",pod="a"}'
const WATERMARK = 'millrace_consumergroup_watermark_timestamp_seconds{consumergroup="billing"}'
const HELD = WATERMARK.replace('}', ',writer="enrich"}')
const WAITING = 'millrace_queue_waiting_messages{consumergroup="billing",topic="orders"}'
const HOLDS = 'millrace_scheduled_holds_total{topic="mails",reason="user-deleted"}'
const DISCARDED = 'millrace_queue_discarded_messages_total{consumergroup="billing",topic="orders"}'
const UNWRITTEN = 'kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total{group="billing"}'
const OVERDUE = 'millrace_scheduled_overdue_seconds{topic="orders"}'
const RETAINED = 'millrace_retention_held_bytes{topic="orders",reason="share-group",consumergroup="billing"}'
const RETAINED_FOR_BACKUP = 'millrace_retention_held_bytes{topic="orders",reason="backup"}'
const UP = 'up{instance="a"}'
/** One sample a minute, in promtool's notation: `1+2x40` begins at 1 and grows by 2, 40 times. */
const HEALTHY = { [ACTIVE]: '1+0x40', [UP]: '1+0x1500', [LAG]: '0+0x40', [MEMBERS]: '1+0x40' }
const OF_RELEASE = 'namespace="shop",job="millrace-headless"'

const CASES: [when: string, changes: Record<string, string>, firing: string[], time?: string][] = [
  ['all is well', {}, []],
  [
    'all controllers are down',
    { [ACTIVE]: '1 1 stale', [UP]: '1 1 0+0x40' },
    ['NoActiveController', 'NodeDown'],
  ],
  ['a pod has no address', { kafka_controller_kafkacontroller_fencedbrokercount: '1+0x40' }, ['NodeDown']],
  ['the controllers have no leader', { [ACTIVE]: '0+0x40' }, ['NoActiveController']],
  ['a clock is behind', { 'millrace_clock_skew_seconds{nodeid="1"}': '-90+0x40' }, ['ClockSkew']],
  ['a group hangs while records arrive', { [LAG]: '1+1x40', [STALLED]: '0+60x40' }, ['ConsumerStandsStill']],
  ['its hung member was evicted', { [MEMBERS]: '0+0x40', [STALLED]: '0+60x40' }, ['ConsumerStandsStill']],
  ['a group advances with a constant lag', { [LAG]: '5+0x40', [STALLED]: '0+0x40' }, []],
  ['a group falls behind', { [LAG]: '2000+100x40' }, ['ConsumerFallsBehind']],
  ['a queue has no workers', { [WAITING]: '3+0x40', [MEMBERS]: '0+0x40' }, ['QueueWithoutWorkers']],
  ['an empty queue has no workers', { [WAITING]: '0+0x40', [MEMBERS]: '0+0x40' }, []],
  ['a queue has a steady backlog', { [WAITING]: '2000+0x40' }, []],
  ['a queue falls behind', { [WAITING]: '2000+100x40' }, ['QueueFallsBehind']],
  ['a queue discards a message', { [DISCARDED]: '0+0x25 1+0x15' }, ['QueueDiscardsMessages']],
  ['it did so long ago', { [ACTIVE]: '1+0x200', [DISCARDED]: '1+0x200' }, [], '3h'],
  ["a queue's dead letters can't be written", { [UNWRITTEN]: '1+12x40' }, ['DeadLettersNotWritten']],
  ['they failed during a leader change', { [UNWRITTEN]: '0+0x25 5+0x15' }, []],
  ['scheduled messages are sent a little late', { [OVERDUE]: '2+0x40' }, []],
  ['scheduled messages are overdue', { [OVERDUE]: '0+60x40' }, ['ScheduledMessagesOverdue']],
  [
    'no worker reads new scheduled messages',
    { [STALLED.replace('orders', 'millrace-schedule.orders')]: '0+10x40' },
    ['ScheduledMessagesOverdue'],
  ],
  ['a schedule is paused', { [HOLDS]: '1+1x40' }, ['SchedulesHeld']],
  ['a schedule was paused earlier', { [HOLDS]: '1+1x5 6+0x35' }, []],
  ['a rebalance hangs', { millrace_consumergroup_rebalance_seconds: '0+60x40' }, ['RebalanceWaits']],
  ['a writer has stopped', { [HELD]: '0+60x5 300+0x35' }, ['WriterHoldsWatermark']],
  ['a writer has never had a watermark', { [HELD]: '0+0x40' }, ['WriterHoldsWatermark']],
  [
    'its reader has a backlog now and then',
    { [HELD]: '9 stale '.repeat(20).trim(), [WATERMARK]: 'stale 9 '.repeat(20).trim() },
    ['WriterHoldsWatermark'],
  ],
  ['that writer is back', { [HELD]: '9+0x28 60+60x10' }, []],
  ['a watermark waits for producers', { [WATERMARK]: '9+0x40' }, []],
  ['no record is late', { [LATE]: '0+0x40' }, []],
  ['the first record is late', { [LATE]: '0+0x25 1+0x15' }, ['LateRecords']],
  ['a record is late before the first scrape', { [LATE]: '_x25 1+0x15' }, ['LateRecords']],
  [
    'records are late after a reset',
    { [ACTIVE]: '1+0x200', [LATE]: '9+0x90 1+0x59 2+0x50' },
    ['LateRecords'],
    '3h',
  ],
  [
    'a group with old late records changes its coordinator',
    { [ACTIVE]: '1+0x200', [LATE]: '9+0x90 stale', [LATE.replace('"a"', '"b"')]: '_x92 9+0x100' },
    [],
    '3h',
  ],
  ['a group catches up', { [LAG]: '9000-100x40' }, []],
  [
    'writes are refused',
    { kafka_server_replicamanager_underminisrpartitioncount: '1+0x40' },
    ['WritesRefused'],
  ],
  [
    'producers fill their share of the heap',
    { millrace_shard_producer_state_bytes: '90+0x40', millrace_shard_producer_state_max_bytes: '100+0x40' },
    ['ProducersFillHeap'],
  ],
  ['a shard has no room for replicas', { millrace_shard_unopened_replicas: '3+0x40' }, ['UnopenedReplicas']],
  [
    'a certificate is due',
    { millrace_certificate_renewal_due_timestamp_seconds: '600+0x40' },
    ['CertificateExpires'],
  ],
  [
    'a certificate was renewed',
    { millrace_certificate_renewal_due_timestamp_seconds: '600+0x20 9000+0x20' },
    [],
  ],
  ['a client comes without a login', { [LAST_SEEN]: '0+60x40' }, ['ClientNeedsTransition']],
  ['such a client came hours ago', { [LAST_SEEN]: '-9000+0x40' }, []],
  [
    'partitions have no leader',
    { kafka_controller_kafkacontroller_offlinepartitionscount: '1+0x40' },
    ['OfflinePartitions'],
  ],
  [
    'replicas stay behind',
    { kafka_server_replicamanager_underreplicatedpartitions: '1+0x40' },
    ['UnderReplicated'],
  ],
  [
    'a transaction stays open',
    { millrace_partition_open_transaction_seconds: '0+60x40' },
    ['TransactionHoldsReadersUp'],
  ],
  [
    'a disk is slow',
    { 'kafka_log_logflushstats_logflushrateandtimems{quantile="0.99"}': '300+0x40' },
    ['SlowDisk'],
  ],
  ['a disk hangs', { millrace_flush_stall_seconds: '0+60x40' }, ['FlushStuck']],
  ['a disk is full', { millrace_disk_full: '1+0x40' }, ['DiskFull']],
  ['it fills up again and again', { millrace_disk_full: '1 0 0 '.repeat(14).trim() }, ['DiskFull']],
  ['it was full a while ago', { millrace_disk_full: '1+0x5 0+0x35' }, []],
  [
    'a share group holds back retention',
    { [ACTIVE]: '1+0x200', [RETAINED]: '9+0x200' },
    ['RetentionHeld'],
    '3h',
  ],
  ['a slow backup holds it back for a while', { [RETAINED_FOR_BACKUP]: '9+0x40' }, []],
  ['that group has caught up', { [ACTIVE]: '1+0x200', [RETAINED]: '9+0x130 stale' }, [], '3h'],
  ['a broker is demoted', { millrace_broker_demoted: '2+0x40' }, ['BrokerDemoted']],
  [
    'backups are made in time',
    { [BACKUP_AGE]: `${'0+60x5 '.repeat(7)}0`, [BACKUP_INTERVAL]: '300+0x40' },
    [],
  ],
  ['daily backups are hours old', { [BACKUP_AGE]: '50000+60x40', [BACKUP_INTERVAL]: '86400+0x40' }, []],
  ['backups have stopped', { [BACKUP_AGE]: '0+60x40', [BACKUP_INTERVAL]: '300+0x40' }, ['BackupOverdue']],
  [
    'only one broker misses the news of backups',
    { [BACKUP_AGE]: '10+0x40', [`${BACKUP_AGE}{pod="b"}`]: '0+60x40', [BACKUP_INTERVAL]: '300+0x40' },
    [],
  ],
  ['an election has lost records', { [UNCLEAN]: '0+0x25 2+0x15' }, ['UncleanElection']],
  ['such an election is long past', { [UNCLEAN]: '2+0x40' }, []],
  ['a group is past the end', { [PAST_END]: '1+0x40' }, ['ConsumerPastEnd']],
  ['new records have hidden that', { [PAST_END]: '_x20 1 stale' }, ['ConsumerPastEnd']],
  ['that group was moved back a while ago', { [PAST_END]: '1+0x5 stale' }, []],
  ['a shard is always late', { [LOOP_LAG]: '0.5+0x40' }, ['ShardOverloaded']],
  ['it was late after its start', { [LOOP_LAG]: '0.5+0x4 0.01+0x35' }, []],
  [
    'corruption is found before the first scrape',
    { millrace_corruptions_found_total: '1+0x40' },
    ['CorruptionFound'],
  ],
  ['that was hours ago', { [ACTIVE]: '1+0x200', millrace_corruptions_found_total: '1+0x200' }, [], '3h'],
  [
    'more is found every hour',
    { [ACTIVE]: '1+0x200', millrace_corruptions_found_total: '1+0x90 2+0x59 3+0x50' },
    ['CorruptionFound'],
    '3h',
  ],
  ['a repair waits', { millrace_corruptions_unrepaired: '1+0x40' }, ['CorruptionUnrepaired']],
  ['no intact copy exists', { millrace_corruptions_lost: '1+0x40' }, ['RecordsLost']],
  ['compaction fails', { millrace_log_uncleanable_partitions: '1+0x40' }, ['CompactionFails']],
  [
    'the scrubber has skipped a log for weeks',
    {
      [ACTIVE]: '1+0x200',
      millrace_scrub_skipped_logs: '1+0x200',
      millrace_scrub_age_seconds: '2000000+60x200',
      millrace_scrub_interval_seconds: '86400+0x200',
    },
    ['ScrubOverdue', 'ScrubSkipsLogs'],
    '3h',
  ],
  ['backups keep failing', { millrace_backup_failed: '1+0x40' }, ['BackupFails']],
  ['one backup has failed', { millrace_backup_failed: '0+0x25 1+0x4 0+0x10' }, []],
  ['backups are partial', { millrace_backup_stale_partitions: '2+0x40' }, ['BackupPartial']],
  ['an object stays lost', { millrace_backup_damaged_partitions: '1+0x40' }, ['BackupDamaged']],
  ['cleanup fails', { millrace_remote_failing_tasks: '1+0x40' }, ['BucketTaskFails']],
  [
    'verification is a day behind',
    { millrace_backup_verified_age_seconds: '90000+60x40', millrace_backup_age_seconds: '100+0x40' },
    ['BackupUnverified'],
  ],
  ['uploads fail', { millrace_remote_faulty_partitions: '3+0x40' }, ['BucketFails']],
  [
    'the transition is forgotten',
    { [ACTIVE]: '1+0x1500', millrace_security_transition: '1+0x1500' },
    ['TransitionLeftOn'],
    '25h',
  ],
]

/** The healthy series with some changes, under the labels that a scrape adds. */
function scraped(changes: Record<string, string>, labels: string): object[] {
  return Object.entries({ ...HEALTHY, ...changes }).map(([series, values]) => ({
    series: `${series}{${labels}}`.replace('}{', ','),
    values,
  }))
}

describe.skipIf(promtool === null)('promtool', () => {
  let folder: string

  /** JSON is YAML. */
  function save(file: string, content: object): string {
    writeFileSync(join(folder, file), JSON.stringify(content))
    return join(folder, file)
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'millrace-prometheus-'))
    const page = readFileSync(join(root, 'docs/reference/metrics.md'), 'utf8')
    writeFileSync(join(folder, 'rules.yaml'), /```yaml\n(groups:[^`]*)```/.exec(page)![1]!)
    const on = { enabled: true }
    const objects = await renderChart({
      insecure: true,
      brokers: 1,
      metrics: { serviceMonitor: on, prometheusRule: on, grafanaDashboard: on },
    })
    save('chart.yaml', objects['PrometheusRule/millrace'].spec)
    const { panels } = JSON.parse(objects['ConfigMap/millrace-dashboard'].data['shop-millrace.json'])
    const rules = panels.map(({ id, targets }) => ({
      record: `panel_${id}`,
      expr: targets[0].expr.replace('$__rate_interval', '5m'),
    }))
    save('dashboard.yaml', { groups: [{ name: 'panels', rules }] })
  })
  afterAll(() => rmSync(folder, { recursive: true, force: true }))

  async function expectAccepted(args: readonly string[], input?: Uint8Array): Promise<void> {
    const { code, stdout, stderr } = await runTool(promtool!, args, input)
    expect(code, `${stdout.toString()}${stderr}`).toBe(0)
  }

  it('accepts the metrics of a node with both roles', async () => {
    await using server = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
    await using producer = new Producer({ bootstrap: server.bootstrap })
    await using admin = new Admin({ bootstrap: server.bootstrap })
    await producer.send('orders', { value: 'one' })
    await admin.alterGroupOffsets('a "quoted\\ name', [{ topic: 'orders', partition: 0, offset: 0 }])
    let metrics = ''
    // A scrape leaves the lag out if the partition's leader is slow to answer.
    await expect
      .poll(async () => (metrics = await (await fetch(`http://${server.httpListener}/metrics`)).text()))
      .toContain('kafka_consumergroup_lag{')
    // promtool reserves the suffix of these two metrics, but their names and types are already released.
    const released = /^.*(leaderelectionrateandtimems|socketservermetrics_connection)_count\b.*\n/gm
    await expectAccepted(['check', 'metrics'], Buffer.from(metrics.replaceAll(released, '')))
  })

  it.each(['rules.yaml', 'chart.yaml', 'dashboard.yaml'])('accepts the queries of %s', (file) =>
    expectAccepted(['check', 'rules', join(folder, file)]),
  )

  it('has a case for each alert', () => {
    expect(new Set(CASES.flatMap(([, , firing]) => firing))).toEqual(new Set(alerts.map(({ name }) => name)))
  })

  async function expectFiring(file: string, series: object[], firing: string[], time = '30m'): Promise<void> {
    const test = {
      interval: '1m',
      input_series: series,
      promql_expr_test: [
        {
          expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: time,
          exp_samples: firing.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
        },
      ],
    }
    await expectAccepted([
      'test',
      'rules',
      save('test.yaml', {
        rule_files: [file],
        evaluation_interval: time === '30m' ? '1m' : '1h',
        tests: [test],
      }),
    ])
  }

  it.each(CASES)('fires the right alerts when %s', async (_, changes, firing, time) => {
    await expectFiring('rules.yaml', scraped(changes, 'job="millrace"'), firing, time)
    await expectFiring('chart.yaml', scraped(changes, OF_RELEASE), firing, time)
  })

  it("the chart's NodeDown also fires for a pod that no controller reports", () =>
    expectFiring('chart.yaml', scraped({ [UP]: '1 1 stale', [ACTIVE]: '1 1 stale' }, OF_RELEASE), [
      'NoActiveController',
      'NodeDown',
    ]))

  it("the chart's alerts ignore another release", () => {
    const others = CASES.flatMap(([, changes], at) =>
      scraped(changes, OF_RELEASE.replace('shop', `other-${at}`)),
    )
    return expectFiring('chart.yaml', [...scraped({}, OF_RELEASE), ...others], [])
  })
})
