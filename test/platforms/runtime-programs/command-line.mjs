/** Runs the command line. The arguments are those that make this runtime start it. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

const main = process.argv.slice(2)
const millrace = (args, input = '') =>
  execFileSync(process.execPath, [...main, ...args], { input, encoding: 'utf8' })

assert.match(millrace(['--version', '--verbose']), /crc32c-linux-x64\.node/)
for (const [signal, ...args] of [
  ['SIGTERM', 'broker'],
  ['SIGINT', 'dev', '--controllers', '1', '--brokers', '1'],
]) {
  const data = mkdtempSync(join(tmpdir(), 'millrace-'))
  const server = spawn(process.execPath, [...main, ...args, '--data', data])
  let output = ''
  for (const stream of [server.stdout, server.stderr]) stream.on('data', (text) => (output += text))
  while (!/\bready\b/i.test(output)) {
    assert.equal(server.exitCode, null, output)
    await delay(100)
  }
  millrace(['topic', 'create', 'orders', '--partitions', '1'])
  millrace(['produce', 'orders'], 'tea\nmilk\n')
  assert.equal(millrace(['consume', 'orders', '--exit-at-end']), 'tea\nmilk\n')
  server.kill(signal)
  assert.deepEqual(await once(server, 'close'), [0, null], output)
  assert.match(readdirSync(data, { recursive: true }).join(), /kafka_cleanshutdown/, output)
  console.log(args[0])
}
