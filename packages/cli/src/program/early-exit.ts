/** Ends the process after a command that has run a user's code, which could otherwise keep it alive. */

let isWanted = false

export function exitAfterCommand(): void {
  isWanted = true
}

export async function maybeExit(): Promise<void> {
  if (!isWanted) return
  for (const stream of [process.stdout, process.stderr])
    await new Promise((resolve) => stream.write('', resolve))
  process.exit()
}
