/**
 * What an application pays for a client before its first record, beside an earlier commit and kafkajs.
 *
 * Both commits are packed, and installed from their tarballs. The size is that of a program that sends one record, bundled and
 * minified by esbuild into one file, so it includes all code that the program could load later. The CPU time is the user and
 * system time of one `import` in a fresh process, without Node's own start and without a compile cache. Each round imports
 * every package once, and a ratio is the median of the rounds' ratios. Exits with 1 if an import costs clearly more than the
 * baseline's. The first run packs the baseline in .cache, which takes minutes.
 *
 *   node --conditions=source test/bench/client-size.ts [--rounds 21] [--baseline COMMIT]
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { cloneOf } from '../rig/installed-main.ts'
import { pack, run } from '../rig/installed-packages.ts'
import { LAST_RELEASE } from '../rig/last-release.ts'
import {
  bundleProgram,
  installProducers,
  minimalProducer,
  PRODUCER_PACKAGES,
} from '../rig/producer-bundle.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { Samples } from './samples.ts'

const KAFKAJS_PRODUCER = `import { Kafka } from 'kafkajs'
const producer = new Kafka({ brokers: [process.argv[2]] }).producer()
await producer.connect()
await producer.send({ topic: 'flights', messages: [{ value: 'SFO' }] })
await producer.disconnect()`
const CPU = 'CPU ms'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '21' },
    baseline: { type: 'string', default: LAST_RELEASE.commit },
  },
})

async function importCpuMs(folder: string, name: string): Promise<number> {
  const program = `const before = process.cpuUsage()
    await import('${name}')
    const { user, system } = process.cpuUsage(before)
    console.log((user + system) / 1000)`
  const options = { cwd: folder, env: { ...process.env, NODE_DISABLE_COMPILE_CACHE: '1' } }
  return Number((await run(process.execPath, ['--input-type=module', '-e', program], options)).stdout)
}

const [tarballs, baselineTarballs] = [pack(), pack(cloneOf(flags.baseline))]
const work = mkdtempSync(join(tmpdir(), 'millrace-client-size-'))
try {
  const [current, baseline] = [join(work, 'current'), join(work, 'baseline')]
  await installProducers(current, tarballs, 'kafkajs@2.2.4')
  await installProducers(baseline, baselineTarballs)
  const atBaseline = (name: string): string => `${name} at ${flags.baseline}`
  const subjects = [
    ...PRODUCER_PACKAGES.flatMap((name) => [
      { row: name, name, folder: current, program: minimalProducer(name) },
      { row: atBaseline(name), name, folder: baseline, program: minimalProducer(name) },
    ]),
    { row: 'kafkajs', name: 'kafkajs', folder: current, program: KAFKAJS_PRODUCER },
  ]

  const [sizes, imports] = [new Samples(), new Samples()]
  for (const { row, name, folder, program } of subjects) {
    const { code } = await bundleProgram(folder, program)
    sizes.add(row, { kB: Buffer.byteLength(code) / 1000, 'gzipped kB': gzipSync(code).length / 1000 })
    // The first import reads the files from disk.
    await importCpuMs(folder, name)
  }
  for (let round = 0; round < Number(flags.rounds); round++)
    for (const { row, name, folder } of round % 2 === 0 ? subjects : subjects.toReversed())
      imports.add(row, { [CPU]: await importCpuMs(folder, name) })

  console.log(`Node ${process.versions.node}, ${availableParallelism()} cores, ${flags.rounds} rounds`)
  sizes.print('A minimal producer, bundled and minified')
  imports.print('One import')
  console.log(`\nRatios to ${flags.baseline}`)
  for (const name of PRODUCER_PACKAGES) {
    const size = sizes.medianRatio(name, atBaseline(name), 'kB').toFixed(2)
    const cpu = imports.medianRatio(name, atBaseline(name), CPU).toFixed(2)
    console.log(`  ${name}: size ${size}×, import CPU ${cpu}×`)
    imports.checkCost(name, atBaseline(name), CPU)
  }
} finally {
  rmSync(work, { recursive: true, force: true })
}
