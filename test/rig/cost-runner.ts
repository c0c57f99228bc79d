/** Notes what each test file costs in .cache/check/costs.tsv. CPU time shows what to speed up, also on a busy machine. */
import { appendFileSync, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type RunnerTestFile, TestRunner } from 'vitest'
import { childrenCpuSeconds } from './children-cpu.ts'

const COSTS = join(import.meta.dirname, '../../.cache/check/costs.tsv')

export default class CostRunner extends TestRunner {
  #start = { cpu: 0, wall: 0 }

  override onCollectStart(file: RunnerTestFile): void {
    this.#start = { cpu: cpuSeconds(), wall: process.uptime() }
    super.onCollectStart(file)
  }

  override onAfterRunFiles(files: RunnerTestFile[]): void {
    const seconds = [cpuSeconds() - this.#start.cpu, process.uptime() - this.#start.wall]
    const row = [...seconds.map((value) => value.toFixed(1)), ...files.map(({ name }) => name)]
    mkdirSync(dirname(COSTS), { recursive: true })
    appendFileSync(COSTS, `${row.join('\t')}\n`)
    super.onAfterRunFiles(files)
  }
}

/** On Linux, this includes the child processes that have ended. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6 + (childrenCpuSeconds() ?? 0)
}
