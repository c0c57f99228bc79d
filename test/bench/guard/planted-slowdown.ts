/**
 * A preload that makes a broker or a client use a third more CPU time. The thread that handles the records spins in
 * proportion to the work of its process, so the size of the slowdown depends on neither the machine nor the code.
 */
import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads'

const SHARE = 1 / 3
const INTERVAL_MS = 5

const totalUs = ({ user, system }: NodeJS.CpuUsage): number => user + system

if (isMainThread) setEnvironmentData(import.meta.url, new SharedArrayBuffer(8))
/** The CPU time that all threads together have wasted. */
const wastedUs = new BigInt64Array(getEnvironmentData(import.meta.url) as SharedArrayBuffer)

function spin(): void {
  const wasted = Number(Atomics.load(wastedUs, 0))
  const dueUs = SHARE * (totalUs(process.cpuUsage()) - wasted) - wasted
  if (dueUs <= 0) return
  const before = process.threadCpuUsage()
  let spentUs = 0
  while (spentUs < dueUs) spentUs = totalUs(process.threadCpuUsage(before))
  Atomics.add(wastedUs, 0, BigInt(spentUs))
}

if (/(shard\.worker|client-run)\.[jt]s$/.test(process.argv[1] ?? '')) setInterval(spin, INTERVAL_MS).unref()
