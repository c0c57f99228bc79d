/**
 * Checks whether this checkout needs more CPU per GB than the baseline: first the broker under the light client, then
 * our clients.
 *
 *   node --conditions=source test/bench/baseline.ts [--rounds 5] [--commit COMMIT] [--keep]
 *
 * The baseline is the commit in test/bench/baseline.txt, not a set of figures: it is built and measured beside this
 * checkout, in the same minutes, because a machine's speed swings more than the code's. Exits with 1 if every round of
 * a load costs over 10 % more than the baseline's worst round. `--keep` measures nothing, and makes HEAD the baseline.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hashOf } from '../rig/installed-main.ts'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { JUDGED_ROUNDS_MIN } from './samples.ts'

const file = join(import.meta.dirname, 'baseline.txt')
const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '5' },
    commit: { type: 'string' },
    keep: { type: 'boolean', default: false },
  },
})

if (flags.keep) {
  writeFileSync(file, `${hashOf('HEAD')}\n`)
  console.log(`The baseline is HEAD now: commit ${file}`)
} else {
  if (Number(flags.rounds) < JUDGED_ROUNDS_MIN)
    refuseArguments(import.meta.filename, `a verdict needs ${JUDGED_ROUNDS_MIN} rounds or more`)
  const commit = hashOf(flags.commit ?? readFileSync(file, 'utf8').trim()).slice(0, 10)
  const runs = [
    [
      'versus-kafka.ts',
      '--parts',
      'loads,idle',
      '--client',
      'light',
      '--scale',
      '2',
      '--systems',
      `millrace@${commit},millrace`,
    ],
    ['node-clients.ts', '--only', 'millrace (send|messages)', '--baseline', commit],
  ]
  for (const [script, ...args] of runs) {
    const command = [
      ...process.execArgv,
      join(import.meta.dirname, script!),
      ...args,
      '--rounds',
      flags.rounds,
    ]
    const { status } = spawnSync(process.execPath, command, { stdio: 'inherit' })
    if (status !== 0) process.exitCode = status ?? 1
  }
}
