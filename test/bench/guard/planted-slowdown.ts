/**
 * A preload that makes a broker or a client use a third more CPU time. The thread that handles the records spins in
 * proportion to the work of its process, so the size of the slowdown depends on neither the machine nor the code.
 */
import { subscribe } from 'node:diagnostics_channel'
import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads'

const SHARE = 1 / 3
const INTERVAL_MS = 5

const totalUs = ({ user, system }: NodeJS.CpuUsage): number => user + system

if (isMainThread) setEnvironmentData(import.meta.url, new SharedArrayBuffer(8))
/** The CPU time that all threads together have wasted. */
const wastedUs = new BigInt64Array(getEnvironmentData(import.meta.url) as SharedArrayBuffer)

/** @param start the process's usage before the work that is slowed down */
function spin(start: NodeJS.CpuUsage): void {
  const wasted = Number(Atomics.load(wastedUs, 0))
  const dueUs = SHARE * (totalUs(process.cpuUsage(start)) - wasted) - wasted
  if (dueUs <= 0) return
  const before = process.threadCpuUsage()
  let spentUs = 0
  while (spentUs < dueUs) spentUs = totalUs(process.threadCpuUsage(before))
  Atomics.add(wastedUs, 0, BigInt(spentUs))
}

let timer: NodeJS.Timeout | undefined
function startSpinning(): void {
  timer ??= setInterval(spin, INTERVAL_MS, process.cpuUsage()).unref()
}

const program = process.argv[1] ?? ''
if (program.endsWith('shard.worker.js')) startSpinning()
// A client's measurement begins when it connects, and must not pay for loading the modules.
else if (program.endsWith('client-run.ts')) subscribe('net.client.socket', startSpinning)
