// Starts each tracer so that it talks to the mock at MOCK_PORT and to nothing else.
const { MOCK_PORT, MOCK_CERT } = process.env

exports.datadog = async () => {
  const off = [
    'INSTRUMENTATION_TELEMETRY_ENABLED',
    'REMOTE_CONFIGURATION_ENABLED',
    'CRASHTRACKING_ENABLED',
    'RUNTIME_METRICS_ENABLED',
    'PROFILING_ENABLED',
    'FEATURE_FLAGS_ENABLED',
    'AGENTLESS_ENABLED',
    'TRACE_GIT_METADATA_ENABLED',
    'TRACE_STARTUP_LOGS',
  ]
  for (const name of off) process.env[`DD_${name}`] = 'false'
  const tracer = require('dd-trace').init({
    url: `http://127.0.0.1:${MOCK_PORT}`,
    dogstatsd: { hostname: '127.0.0.1', port: Number(MOCK_PORT) },
    service: 'shop',
    dsmEnabled: true,
    plugins: false,
  })
  tracer.use('kafkajs')
  // It sends the rest before the process exits.
  return { span: (name, work) => tracer.trace(name, () => work()), stop() {} }
}

exports.sentry = async () => {
  const Sentry = require('@sentry/node')
  Sentry.init({
    dsn: `http://key@127.0.0.1:${MOCK_PORT}/1`,
    defaultIntegrations: false,
    integrations: [Sentry.kafkaIntegration()],
    sendClientReports: false,
    spotlight: false,
    tracesSampleRate: 1,
  })
  return { span: (name, work) => Sentry.startSpan({ name }, work), stop: () => Sentry.close(60_000) }
}

exports.newrelic = async () => {
  const vendors = ['aws', 'azure', 'azurefunction', 'gcp', 'pcf', 'docker', 'kubernetes']
  const config = {
    app_name: 'shop',
    license_key: 'key',
    host: '127.0.0.1',
    port: Number(MOCK_PORT),
    certificates: [MOCK_CERT],
    utilization: Object.fromEntries(vendors.map((name) => [`detect_${name}`, false])),
    // One report, at the end: the shutdown does not wait for an earlier one that is still on its way.
    no_immediate_harvest: true,
    logging: { enabled: false },
    application_logging: { enabled: false },
    security: { enabled: false, agent: { enabled: false } },
    distributed_tracing: { sampler: { root: 'always_on', remote_parent_sampled: 'always_on' } },
    feature_flag: { kafkajs_instrumentation: true },
    kafka: { metrics: { cluster: { metrics: { enabled: true } } } },
  }
  process.env.NEW_RELIC_CONFIG_FILENAME = `newrelic-${process.pid}.cjs`
  const text = `exports.config = ${JSON.stringify(config)}`
  require('node:fs').writeFileSync(process.env.NEW_RELIC_CONFIG_FILENAME, text)
  const newrelic = require('newrelic')
  await require('node:events').once(newrelic.agent, 'started')
  return {
    span: (name, work) => newrelic.startBackgroundTransaction(name, work),
    stop: () => new Promise((resolve) => newrelic.shutdown({ collectPendingData: true }, resolve)),
  }
}
