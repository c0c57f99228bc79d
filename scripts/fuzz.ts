/**
 * Sends well-formed but extreme requests of every API, on both wires, to a broker and a controller that it starts on 127.0.0.1.
 * Exits with 1 when one of them dies, pauses for over a second of CPU time or throws in a handler, or when a request costs more
 * memory than 50 times its size plus 16 MB. Each seed first leaves the state of many transactions, and restarts the nodes.
 *
 *   pnpm fuzz --minutes 20           fresh seeds until the time is up
 *   pnpm fuzz --seed 7               one seed; with --minutes, that seed and those after it
 *   pnpm fuzz --seed 7 --api Fetch   only APIs that match this regular expression
 *   pnpm fuzz --seed 7 --verbose     with the cost of each request
 *   pnpm fuzz --entries 20000        no request has more entries in its lists, which is faster
 *   pnpm fuzz --heap 64              the nodes' heap, in MiB; 512 by default
 *   pnpm fuzz --markers 0            about how many markers the transactions need; 200,000 by default
 *   pnpm fuzz --shares 0             about how many share-partitions or share sessions other nodes get first; 5,000 by default
 */
import { randomInt } from 'node:crypto'
import { fuzzRequests } from '../test/fuzz/requests/fuzz-requests.ts'
import { HEAP_MIB } from '../test/fuzz/requests/target.ts'
import { refuseArguments, scriptArguments } from '../test/rig/script-arguments.ts'

const { values } = scriptArguments(import.meta.filename, {
  options: {
    minutes: { type: 'string', default: '0' },
    seed: { type: 'string' },
    api: { type: 'string', default: '.' },
    entries: { type: 'string', default: '490000' },
    heap: { type: 'string', default: String(HEAP_MIB) },
    markers: { type: 'string', default: '200000' },
    shares: { type: 'string', default: '5000' },
    verbose: { type: 'boolean' },
  },
})
const minutes = Number(values.minutes)
const entriesMax = Number(values.entries)
if (!Number.isInteger(entriesMax) || entriesMax < 1)
  refuseArguments(import.meta.filename, '--entries takes a whole number from 1 on')
const heapMib = Number(values.heap)
if (!Number.isInteger(heapMib) || heapMib < 64)
  refuseArguments(import.meta.filename, '--heap takes a whole number of MiB from 64 on')
const markersMax = Number(values.markers)
if (!Number.isInteger(markersMax) || markersMax < 0)
  refuseArguments(import.meta.filename, '--markers takes a whole number from 0 on')
const sharesMax = Number(values.shares)
if (!Number.isInteger(sharesMax) || sharesMax < 0)
  refuseArguments(import.meta.filename, '--shares takes a whole number from 0 on')
let seed = values.seed === undefined ? randomInt(2 ** 31) : Number(values.seed)
if (!(minutes >= 0)) refuseArguments(import.meta.filename, '--minutes takes a number from 0 on')
if (!Number.isInteger(seed) || seed < 0)
  refuseArguments(import.meta.filename, '--seed takes a whole number from 0 on')

const endMs = performance.now() + minutes * 60_000
do {
  const { requests, answered, longestPauseMs, findings } = await fuzzRequests(seed, {
    only: new RegExp(values.api),
    entriesMax,
    heapMib,
    markersMax,
    sharesMax,
    trace: values.verbose ? console.log : undefined,
  })
  if (requests === 0) refuseArguments(import.meta.filename, `no API matches ${values.api}`)
  for (const finding of findings) console.log(`FOUND ${finding}`)
  const pause = `longest pause ${Math.round(longestPauseMs)} ms`
  console.log(`seed ${seed}: ${requests} requests, ${answered} answered, ${pause}, ${findings.length} found`)
  if (findings.length > 0) process.exitCode = 1
  seed += 1
} while (performance.now() < endMs)
