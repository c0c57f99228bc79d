/** The program that client-process.ts starts: it runs one Node client under one load, and prints a `ClientResult` as JSON. */
import { constants, PerformanceObserver, type NodeGCPerformanceDetail } from 'node:perf_hooks'
import { CLIENTS, type Load } from './client-loads.ts'

const { client, ...load } = JSON.parse(process.argv[2]!) as Load & { readonly client: string }
let [startedMs, before, majorCollections] = [0, process.cpuUsage(), 0]
const observer = new PerformanceObserver((list) => {
  for (const entry of list.getEntries() as unknown as { detail: NodeGCPerformanceDetail }[])
    if (entry.detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) majorCollections++
})
await CLIENTS[client]!(load, () => {
  observer.observe({ entryTypes: ['gc'] })
  before = process.cpuUsage()
  startedMs = performance.now()
})
const seconds = (performance.now() - startedMs) / 1000
const { user, system } = process.cpuUsage(before)
const clientCpuSeconds = (user + system) / 1e6
console.log(JSON.stringify({ records: load.records, seconds, clientCpuSeconds, majorCollections }))
// Closing a client is not what is measured.
process.exit(0)
