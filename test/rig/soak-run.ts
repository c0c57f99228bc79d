/** Runs `scripts/chaos soak` as a user does, with a directory for temporary files of its own. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from './broker-process.ts'
import { FROM_SOURCES } from './from-sources.ts'

export class SoakRun implements AsyncDisposable {
  readonly temporary = mkdtempSync(join(tmpdir(), 'millrace-soak-test-'))
  readonly child: ChildProcess
  readonly exitCode: Promise<number | null>
  output = ''

  constructor(...args: string[]) {
    const program = [...FROM_SOURCES, join(root, 'scripts/chaos-run/main.ts'), 'soak', ...args]
    this.child = spawn(process.execPath, program, { env: { ...process.env, TMPDIR: this.temporary } })
    for (const stream of [this.child.stdout!, this.child.stderr!])
      stream.setEncoding('utf8').on('data', (text: string) => (this.output += text))
    this.exitCode = once(this.child, 'close').then(([code]) => code as number | null)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill('SIGKILL')
    await this.exitCode
    rmSync(this.temporary, { recursive: true, force: true, maxRetries: 5 })
  }
}
