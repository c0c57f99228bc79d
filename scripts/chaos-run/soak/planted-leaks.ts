/**
 * Preloaded into every thread of a node, to show that the soak finds leaks. The URL's query names them, as in `?memory&files`.
 * They grow with time, so a busy machine does not slow them down.
 */
import { openSync, writeFileSync } from 'node:fs'
import { type OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { join } from 'node:path'
import { isMainThread, threadName } from 'node:worker_threads'

const STEP_MS = 500
/** 64 KiB of heap. */
const NUMBERS_PER_STEP = 8192

const planted = new URL(import.meta.url).searchParams

// This one leaks on a worker thread, where a probe of the main thread would miss it.
if (planted.has('memory') && threadName === 'shard 0') {
  const kept: number[][] = []
  leak((step) => kept.push(Array.from({ length: NUMBERS_PER_STEP }, () => step)))
}
if (planted.has('descriptors') && isMainThread) leak(() => openSync(import.meta.filename, 'r'))
if (planted.has('files') && isMainThread) {
  const data = process.argv[process.argv.indexOf('--data') + 1]!
  leak((step) => writeFileSync(join(data, `planted-${step}.tmp`), ''))
}
if (planted.has('series') && isMainThread) leakSeries()

function leak(takeStep: (step: number) => unknown): void {
  let step = 0
  setInterval(() => {
    while (step < performance.now() / STEP_MS) takeStep(step++)
  }, 4 * STEP_MS).unref()
}

/** The soak asks the node's HTTP server only for metrics. */
function leakSeries(): void {
  let series = ''
  leak((step) => (series += `planted_leak{step="${step}"} 1\n`))
  const prototype: Record<'writeHead' | 'end', (...args: never[]) => unknown> = ServerResponse.prototype
  const { writeHead, end } = prototype
  prototype.writeHead = function (status: number, { 'Content-Length': _, ...headers }: OutgoingHttpHeaders) {
    return Reflect.apply(writeHead, this, [status, headers]) as unknown
  }
  prototype.end = function (body: Buffer) {
    return Reflect.apply(end, this, [body.toString() + series]) as unknown
  }
}
