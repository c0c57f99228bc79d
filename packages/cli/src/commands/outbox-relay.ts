import { once } from 'node:events'
import { createServer } from 'node:http'
import { hostname } from 'node:os'
import { messageOf } from '@millrace/base'
import type { Relay, SqlPool } from '@millrace/postgres'
import { hostOrOriginProblem } from '@millrace/server/request-guard'
import { Option } from 'commander'
import { addConnectionOptions, type ConnectionOptions, integerParser } from '../options/options.ts'
import { CliError, ExitCode, usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'

interface Options extends ConnectionOptions {
  readonly schema?: string
  readonly onFailure: 'retry' | 'dead-letter'
  readonly pollIntervalMs?: number
  readonly compression: 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'
  readonly metricsPort?: number
  readonly metricsHost: string
}

interface Pool extends SqlPool {
  on(event: 'error', listener: () => void): unknown
  end(): Promise<void>
}

/** An optional peer dependency. The name is a variable so that neither the compiler nor a bundler looks for the package. */
const DRIVER: string = 'pg'

export default defineCommand<Options>({
  examples: ['millrace outbox relay shop', 'millrace outbox relay shop --metrics-port 9464'],
  interruptible: true,

  configure(command) {
    command
      .argument(
        '<name>',
        "the outbox's name; the variable DATABASE_URL, or PGHOST and the like, names its database",
      )
      .option('--schema <name>', "the PostgreSQL schema of the outbox's tables")
      .addOption(
        new Option('--on-failure <action>', 'what happens to a row that the brokers reject')
          .choices(['retry', 'dead-letter'])
          .default('retry'),
      )
      .option(
        '--poll-interval-ms <ms>',
        'the longest pause between polls (default: 1000)',
        integerParser(1, 0x7fffffff),
      )
      .addOption(
        new Option('--compression <codec>', 'how batches are compressed')
          .choices(['none', 'gzip', 'snappy', 'lz4', 'zstd'])
          .default('none'),
      )
      .option('--metrics-port <port>', 'serve Prometheus metrics on this port', integerParser(1, 65_535))
      .option('--metrics-host <address>', 'the address to serve them on', '127.0.0.1')
    addConnectionOptions(command)
  },

  async run({ args: [name], options, output, signal }) {
    const { Outbox } = await import('@millrace/postgres')
    const { clientOptions, withClientErrors } = await import('../connection/client-session.ts')
    const { schema, onFailure, pollIntervalMs, compression, metricsPort, metricsHost } = options
    const ignore = (): void => {}
    const warn = (_: object, message: string): void => output.warn(message)
    const log = { debug: ignore, info: ignore, warn, error: warn }
    await withClientErrors(options, async () => {
      const outbox = new Outbox({ name: name!, schema })
      const pool = await openPool(options.timeout)
      const relay = outbox.relay({
        ...clientOptions(options),
        pool,
        log,
        onFailure,
        pollIntervalMs,
        compression,
      })
      const close = (): void => void relay.close()
      const serving = metricsPort === undefined ? null : serveMetrics(relay, metricsHost, metricsPort)
      signal.addEventListener('abort', close)
      if (signal.aborted) close()
      output.info(`relaying outbox ${name}; stop with Ctrl-C`)
      try {
        await Promise.all([relay.done, serving])
        // A stop signal is the normal end of a service.
        process.exitCode = ExitCode.ok
      } finally {
        await relay.close()
        await pool.end()
      }
    })
  },
})

/** Takes the address only from the environment, because command-line arguments are visible to every user of the machine. */
async function openPool(timeoutMs: number): Promise<Pool> {
  const connectionString = process.env['DATABASE_URL'] || undefined
  if (connectionString === undefined && !process.env['PGHOST'] && !process.env['PGDATABASE'])
    throw usageError('no database is given', 'Set DATABASE_URL, such as postgres://user:password@host/shop.')
  const driver = (await import(/* webpackIgnore: true */ DRIVER).catch((error: NodeJS.ErrnoException) => {
    if (!error.code?.endsWith('MODULE_NOT_FOUND')) throw error
    const hint =
      'Run `npm install pg` where millrace is installed, or `npx -p millrace -p pg millrace outbox relay NAME`.'
    throw new CliError('CONFIG', 'this command needs the package pg', hint, ExitCode.usage)
  })) as { readonly default: { readonly Pool: new (options: object) => Pool } }
  const pool = new driver.default.Pool({ connectionString, max: 2, connectionTimeoutMillis: timeoutMs })
  // An idle connection has broken. The pool replaces it, and the relay reports it if that fails.
  pool.on('error', () => {})
  return pool
}

/** Serves until the relay ends. Concurrent requests share one query, so that they can't take the relay's connection. */
async function serveMetrics(relay: Relay, host: string, port: number): Promise<void> {
  let reading: Promise<string> | null = null
  const known = [host, hostname()].map((name) => name.toLowerCase())
  const names = { has: (name: string) => known.includes(name), remedy: 'pass the name as --metrics-host' }
  const server = createServer((request, response) => {
    const respond = (status: number, text: string): void =>
      void response.writeHead(status, { 'content-type': 'text/plain; version=0.0.4' }).end(text)
    const rejection = hostOrOriginProblem(request, names, true)
    if (rejection !== null) return respond(403, `${rejection}\n`)
    reading ??= relay.metrics().finally(() => (reading = null))
    reading.then(
      (text) => respond(200, text),
      () => respond(503, "the outbox's database does not respond\n"),
    )
  })
  await once(server.listen(port, host), 'listening').catch((error: unknown) => {
    throw usageError(
      `can't serve metrics: ${messageOf(error)}`,
      'Choose another --metrics-port or --metrics-host.',
    )
  })
  await relay.done.finally(() => server.close().closeAllConnections())
}
