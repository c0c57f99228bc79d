// Datadog and OpenTelemetry wrap this export, and take `cluster` from its argument. Sentry rewrites the function named `run`.
module.exports = ({ consumer }) => {
  const start = consumer.run
  const run = (config) => start(config)
  return Object.assign(consumer, { run })
}
