/** Bundles worker.mjs with Wrangler, serves it with workerd, and prints the outcome of each check as JSON. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { startCluster } from '@millrace/testkit'
import { Admin } from 'millrace'

const [workerd, date] = process.argv.slice(2)
const config = {
  name: 'app',
  main: 'worker.mjs',
  compatibility_date: date,
  compatibility_flags: ['nodejs_compat'],
}
writeFileSync('wrangler.json', JSON.stringify(config))
execFileSync(
  process.execPath,
  ['node_modules/wrangler/bin/wrangler.js', 'deploy', '--dry-run', '--outdir=out'],
  {
    env: { ...process.env, WRANGLER_SEND_METRICS: 'false', WRANGLER_HIDE_BANNER: 'true' },
    stdio: ['ignore', 2, 2],
  },
)

await using secure = await startCluster({ secure: true })
await using plain = await startCluster()
copyFileSync(secure.caFile, 'ca.pem')

const service = (name, trusted) => `
  (name = "${name}", worker = (
    modules = [(name = "worker.js", esModule = embed "out/worker.js")],
    compatibilityDate = "${date}", compatibilityFlags = ["nodejs_compat"], globalOutbound = "${name}-network",
    durableObjectNamespaces = [(className = "Sender", uniqueKey = "${name}")], durableObjectStorage = (inMemory = void),
    bindings = [(name = "SENDER", durableObjectNamespace = "Sender")])),
  (name = "${name}-network", network = (allow = ["local"], tlsOptions = (trustedCertificates = [${trusted}])))`
const socket = (name) => `(name = "${name}", address = "127.0.0.1:0", http = (), service = "${name}")`
writeFileSync(
  'config.capnp',
  `using Workerd = import "/workerd/workerd.capnp";
  const config :Workerd.Config = (
    services = [${service('trusting', 'embed "ca.pem"')}, ${service('distrusting', '')}],
    sockets = [${socket('trusting')}, ${socket('distrusting')}]);`,
)
const runtime = spawn(workerd, ['serve', 'config.capnp', '--control-fd=3'], {
  stdio: ['ignore', 2, 2, 'pipe'],
})
process.once('exit', () => runtime.kill('SIGKILL'))
const ports = new Map()
for await (const line of createInterface(runtime.stdio[3])) {
  const { socket: name, port } = JSON.parse(line)
  if (ports.set(name, port).size === 2) break
}

if (ports.size < 2) throw new Error('workerd has not started')

/** Forwards to the secured broker from an address that its certificate lacks. */
const alias = createServer((client) => {
  const broker = connect(Number(secure.bootstrap.split(':')[1]), '127.0.0.1')
  for (const each of [client, broker])
    each.on('error', () => [client, broker].forEach((end) => end.destroy()))
  client.pipe(broker).pipe(client)
}).listen(0, '127.0.0.2')
await once(alias, 'listening')

async function call(check, options, name = check, worker = 'trusting') {
  const body = JSON.stringify({ options, name })
  const response = await fetch(`http://127.0.0.1:${ports.get(worker)}/${check}`, { method: 'POST', body })
  const outcome = response.ok ? await response.json() : { error: await response.text() }
  // Shows which check hangs.
  console.error(check, JSON.stringify(outcome))
  return outcome.error ?? outcome.result
}

const names = ['send', 'codecs', 'transactions', 'kafkajs', 'keep', 'durableObject', 'parallel']
for (const options of [secure.admin, { bootstrap: plain.bootstrap }]) {
  await using admin = new Admin(options)
  await admin.createTopics(names.map((name) => ({ name, partitions: 1 })))
}
const options = { bootstrap: secure.bootstrap, tls: true, sasl: secure.admin.sasl }
const inPlaintext = { bootstrap: plain.bootstrap }
const many = (check) => Promise.all(Array.from({ length: 20 }, () => call(check, options, 'parallel')))
const outcomes = {
  send: [await call('send', options), await call('send', { ...options, wire: 'kafka' })],
  plaintext: [await call('send', inPlaintext), await call('codecs', inPlaintext)],
  read: await call('read', options, 'send'),
  plain: await call('read', { ...options, sasl: { ...options.sasl, mechanism: 'plain' } }, 'send'),
  codecs: await call('codecs', options),
  transactions: await call('transactions', options),
  group: [await call('group', options, 'send'), await call('group', options, 'send')],
  kafkajs: await call('kafkajs', options),
  parallel: { offsets: await many('send'), reads: await many('read') },
  keep: await call('keep', options),
  reuse: await call('reuse', options, 'keep'),
  readAfterKeep: await call('read', options, 'keep'),
  durableObject: [await call('durableObject', options), await call('durableObject', options)],
  globalScope: await call('globalScope'),
  ownCa: await call('send', secure.admin),
  wrongPassword: await call('send', { ...options, sasl: { ...options.sasl, password: 'wrong' } }),
  wrongHostname: await call('send', { ...options, bootstrap: `127.0.0.2:${alias.address().port}` }),
  unknownCa: await call('send', options, 'send', 'distrusting'),
  missingTls: await call('send', { ...options, tls: false }),
  needlessTls: await call('send', { ...inPlaintext, tls: true }),
  noBroker: await call('send', { bootstrap: '127.0.0.1:1' }),
}
console.log(JSON.stringify(outcomes))
runtime.kill('SIGKILL')
alias.close()
