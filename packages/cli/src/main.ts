#!/usr/bin/env node
/** The CLI's entry point. Handles `--version` itself, and passes all other commands to `runProgram`. */
import { writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { isNodeTooOld, REQUIRED_NODE_VERSION, formatVersion } from './version.ts'

const argv = process.argv.slice(2)

// A reader that stops early (`millrace consume … | head`) is not a failure. Windows may report EOF, and macOS ENOTCONN.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (['EPIPE', 'EOF', 'ENOTCONN'].includes(error.code ?? '')) process.exit(0)
  process.stderr.write(`error: the output can't be written: ${error.message}\n`)
  process.exit(1)
})
// Node ignores that a write to a file was short, so a disk that fills during the last write would cut the output without an error.
// `writeFileSync` goes on to write the rest, which fails.
if (process.stdout.constructor.name === 'SyncWriteStream') {
  process.stdout._write = (chunk: Buffer | string, encoding, done): void => {
    try {
      writeFileSync(1, chunk, typeof chunk === 'string' ? encoding : null)
    } catch (error) {
      return done(error as Error)
    }
    done()
  }
}
// Ignore write errors on stderr: a closed stderr must not fail the command.
process.stderr.on('error', () => {})

if (isNodeTooOld(process.versions.node)) {
  process.stderr.write(
    `error: millrace needs Node ${REQUIRED_NODE_VERSION}; this is ${process.versions.node}\nGet it from https://nodejs.org.\n`,
  )
  process.exitCode = 1
} else if (argv.length === 1 && argv[0] === '--version') {
  process.stdout.write(formatVersion('text') + '\n')
} else if (argv.length === 2 && argv.includes('--version') && argv.includes('--verbose')) {
  const { describeNativeCode } = await import('./program/native-parts.ts')
  process.stdout.write(`${formatVersion('text')}\n${describeNativeCode()}\n`)
} else {
  // Import dynamically: Node 20 lacks this export, so a static import would crash before the version check above.
  const { enableCompileCache } = (await import('node:module')) as Partial<typeof import('node:module')>
  // The compile cache cuts startup time by a quarter after the first run, which matters when `dev` starts six processes. Deno has
  // its own cache and lacks this function.
  const directory = enableCompileCache?.().directory
  // A broker's shards are worker threads, which find the cache only through this variable.
  if (directory !== undefined) process.env['NODE_COMPILE_CACHE'] ??= dirname(directory)
  const { runProgram } = await import('./program/program.ts')
  const { runAndSetExitCode } = await import('./program/early-exit.ts')
  await runAndSetExitCode(() => runProgram(argv))
}
