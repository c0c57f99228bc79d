/**
 * Finds and runs third-party programs for tests, with input and output as bytes. A missing program is reported by name.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'

export interface ToolResult {
  readonly code: number | null
  readonly stdout: Buffer
  readonly stderr: string
}

/** Runs to the end. `input` is written to its stdin. */
export function runTool(program: string, args: readonly string[], input?: Uint8Array): Promise<ToolResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'pipe'] })
    const stdout: Buffer[] = []
    let stderr = ''
    child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk))
    child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
    child.on('error', reject)
    child.on('close', (code) => resolve({ code, stdout: Buffer.concat(stdout), stderr }))
    // a program that ends before it has read everything reports that by its exit code
    child.stdin.on('error', () => undefined)
    child.stdin.end(input)
  })
}

/** @returns the program's path, or null if it is not on PATH */
export function onPath(program: string): string | null {
  return spawnSync('sh', ['-c', `command -v ${program}`], { encoding: 'utf8' }).stdout.trim() || null
}

/** The tool's path. If the tool is missing, warns about what goes untested and returns null. */
export function findTool(program: string, debianPackage: string): string | null {
  const path = onPath(program)
  if (path !== null) return path
  console.warn(`NOT TESTED: ${program} is missing (Debian: apt-get install ${debianPackage})`)
  return null
}

/** kcat, with a time limit that suits a busy machine. */
export function findKcat(): string | null {
  return findTool('kcat', 'kcat') === null ? null : join(import.meta.dirname, 'patient-kcat')
}

/** Debian's Python with Debian's kafka-python: the interpreter that apt's packages belong to, whatever else is on PATH. */
export function findKafkaPython(): string | null {
  const python = '/usr/bin/python3'
  const works = existsSync(python) && spawnSync(python, ['-c', 'import kafka']).status === 0
  if (works) return python
  console.warn('NOT TESTED: kafka-python is missing (Debian: apt-get install python3-kafka)')
  return null
}

/** A Go that is new enough to compile kafka-go. Debian 12's is not. */
export function findGo(): string | null {
  const { stdout } = spawnSync('sh', ['-c', 'go env GOVERSION'], { encoding: 'utf8' })
  if (Number(/^go1\.(\d+)/.exec(stdout)?.[1]) >= 23) return 'go'
  console.warn(`NOT TESTED: kafka-go needs Go 1.23 or newer; found: ${stdout.trim() || 'none'}`)
  return null
}
