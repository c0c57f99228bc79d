/**
 * The process that the request fuzzer aims at: a broker and a controller on one thread, on 127.0.0.1, and a meter of
 * their CPU and memory use. Pauses are CPU time of that thread, so a crowded machine does not lengthen them.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { GCProfiler } from 'node:v8'
import { type Logger, messageOf } from '@millrace/base'
import { startCluster } from '../../../packages/server/src/index.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'
import type { Command, Cost, Ports } from './target.ts'

const TICK_MS = 4
/** A tick that took less CPU time than this had nothing else to do. */
const IDLE_CPU_MS = 1
/** Garbage of earlier requests that is freed during a request hides as much of its cost. */
const GARBAGE_BYTES_MAX = 3e6

const cpuMs = (): number => Object.values(process.threadCpuUsage()).reduce((a, b) => a + b) / 1000

function usedBytes(): number {
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

let failures: string[] = []
const log: Logger = {
  debug() {},
  info() {},
  warn() {},
  error(fields, message) {
    const { error, reason } = fields as { error?: unknown; reason?: unknown }
    const line = `${message}: ${messageOf(error ?? reason ?? '').slice(0, 300)}`
    console.error(line)
    if (message.includes('handler failed')) failures.push(line)
  },
  child: () => log,
}

const meter = { tickCpuMs: 0, pauseMs: 0, idleTicks: 0, peakBytes: 0, startBytes: 0, cleanBytes: 0 }
const profiler = new GCProfiler()
let isCollecting = false

function tick(): void {
  const spentMs = cpuMs() - meter.tickCpuMs
  meter.pauseMs = Math.max(meter.pauseMs, spentMs)
  meter.idleTicks = spentMs < IDLE_CPU_MS ? meter.idleTicks + 1 : 0
  if (isCollecting) maybeCollect()
  if (meter.idleTicks === 0) meter.peakBytes = Math.max(meter.peakBytes, usedBytes())
  meter.tickCpuMs = cpuMs()
}

function maybeCollect(): void {
  if (usedBytes() <= meter.cleanBytes + GARBAGE_BYTES_MAX) return
  gc!()
  meter.cleanBytes = usedBytes()
}

function begin(collects: boolean): null {
  isCollecting = collects
  maybeCollect()
  Object.assign(meter, { tickCpuMs: cpuMs(), pauseMs: 0, peakBytes: 0, startBytes: usedBytes() })
  failures = []
  profiler.start()
  return null
}

/** Resolves when the nodes have had nothing to do for so many ticks. */
async function rest(ticks: number): Promise<null> {
  for (meter.idleTicks = 0; meter.idleTicks < ticks;) await delay(TICK_MS)
  return null
}

/** No tick runs inside a long call, but the garbage collector does: what each collection leaves counts, too. */
async function end(): Promise<Cost> {
  await rest(2)
  const left = profiler
    .stop()
    .statistics.filter(({ gcType }) => !isCollecting || gcType === 'MarkSweepCompact')
    .map(({ afterGC: { heapStatistics: heap } }) => heap.usedHeapSize + heap.externalMemory)
  isCollecting = false
  const peakBytes = left.reduce((a, b) => Math.max(a, b), meter.peakBytes)
  return { pauseMs: meter.pauseMs, bytes: Math.max(0, peakBytes - meter.startBytes), failures }
}

// A crowded machine must not get the broker fenced or demoted.
const settings = {
  'broker.session.timeout.ms': 120_000,
  'broker.fault.timeout.ms': WAIT_MS,
  'group.consumer.session.timeout.ms': 300_000,
}
const cluster = await startCluster({ brokers: 1, controllers: 1, settings, data: process.argv[2]!, log })
setInterval(tick, TICK_MS)
process.on('disconnect', () => process.exit())
process.on('message', ({ id, command }: { id: number; command: Command }) => {
  const result =
    command === 'rest' ? rest(25) : command === 'end' ? end() : begin(command === 'begin-collecting')
  void Promise.resolve(result).then((value) => process.send!({ id, value }))
})
const [controller, broker] = cluster.nodes.map(({ listen }) => Number(listen.split(':')[1])) as [
  number,
  number,
]
process.send!({ id: 0, value: { broker, controller } satisfies Ports })
