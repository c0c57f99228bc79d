/**
 * Schemas: our decoding beside kafkajs with its add-on and beside the bare libraries, the CPU time of all serdes beside
 * that of an earlier commit, and the time that a fresh broker needs to load its registry. Exits with 1 if that time grows
 * faster than the registry. The first run installs the add-on and the commit into .cache.
 *
 *   node --conditions=source test/bench/schemas.ts [--rounds 5] [--records 300000] [--versions 10000,100000] [--only decoding|serdes|loading]
 *     [--commit COMMIT] [--serdes REGEX]
 */
import { availableParallelism } from 'node:os'
import { LAST_RELEASE } from '../rig/last-release.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { requireLinux } from '../rig/system.ts'
import { measureDecoding } from './schemas/decoding.ts'
import { measureLoading } from './schemas/loading.ts'
import { measureSerdes } from './schemas/serdes.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '5' },
    records: { type: 'string', default: '300000' },
    versions: { type: 'string', default: '10000,100000' },
    only: { type: 'string' },
    commit: { type: 'string', default: LAST_RELEASE.commit },
    serdes: { type: 'string', default: '.' },
  },
})

requireLinux()
const rounds = Number(flags.rounds)
console.log(`1 broker, 1 partition, no compression, ${availableParallelism()} cores, ${rounds} rounds`)
const runs = (part: string): boolean => (flags.only ?? part) === part
if (runs('decoding')) await measureDecoding(Number(flags.records), rounds)
if (runs('serdes')) await measureSerdes(flags.commit, rounds, new RegExp(flags.serdes))
if (runs('loading')) await measureLoading(flags.versions.split(',').map(Number), rounds)
