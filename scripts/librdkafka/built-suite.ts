/** Downloads the package that contains librdkafka's tests, and compiles them. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../test/rig/broker-process.ts'

const PACKAGE = '@confluentinc/kafka-javascript'
const VERSION = '1.10.1'
const folder = join(root, '.cache/librdkafka')

/** @returns the folder with `test-runner` */
export function builtSuite(): string {
  const librdkafka = join(folder, VERSION, 'package/deps/librdkafka')
  const tests = join(librdkafka, 'tests')
  if (existsSync(join(tests, 'test-runner'))) return tests
  console.log(`fetching and building the tests of ${PACKAGE} ${VERSION}`)
  mkdirSync(join(folder, VERSION), { recursive: true })
  run(join(folder, VERSION), `npm pack --silent ${PACKAGE}@${VERSION} && tar xzf *.tgz && rm *.tgz`)
  run(librdkafka, './configure --disable-optimization --disable-debug-symbols')
  run(librdkafka, 'make -j2 libs && make -j2 -C tests build')
  return tests
}

function run(cwd: string, command: string): void {
  const { status, stdout, stderr } = spawnSync('sh', ['-c', command], { cwd, encoding: 'utf8' })
  if (status !== 0) throw new Error(`${command}\n${stdout.slice(-2000)}${stderr.slice(-2000)}`)
}
