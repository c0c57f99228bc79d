/** Runs Node under Wine with Windows pipes as its standard streams, because `fstat` fails on those from Linux. */
import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'

// Node opens this stream whenever a pipe closes, and can't open a pipe from Linux.
Object.defineProperty(process, 'stderr', { value: null })

const child = spawn(process.execPath, process.argv.slice(2), { stdio: ['ignore', 'pipe', 'pipe'] })
child.stdout.on('data', (chunk: Buffer) => writeFileSync(1, chunk))
child.stderr.on('data', (chunk: Buffer) => writeFileSync(2, chunk))
child.on('close', (code) => process.exit(code ?? 1))
