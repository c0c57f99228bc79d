/**
 * The short flags of all commands, declared once, so that a letter has one meaning. The letters are those of kcat and rpk. Where
 * the two differ, rpk's is used.
 */
import type { Command } from 'commander'

/** A long flag with a placeholder gets the letter only with that placeholder, because it has other meanings too. */
export const SHORT_FLAGS: ReadonlyMap<string, readonly string[]> = new Map([
  ['-b', ['--bootstrap']],
  ['-c', ['--config <key=value>']],
  ['-e', ['--exit-at-end']],
  ['-f', ['--format']],
  ['-g', ['--group']],
  ['-H', ['--header', '--headers']],
  ['-I', ['--import-path']],
  ['-k', ['--key']],
  ['-K', ['--key-separator']],
  ['-n', ['--max', '--records <count>']],
  ['-o', ['--from <position>']],
  ['-p', ['--partition', '--partitions']],
  ['-r', ['--replication-factor']],
  ['-t', ['--topic']],
  ['-w', ['--watch']],
  ['-y', ['--yes']],
  ['-z', ['--compression']],
])

export function addShortFlags(command: Command): void {
  for (const option of command.options) {
    const [short] =
      [...SHORT_FLAGS].find(([, names]) => names.includes(option.long!) || names.includes(option.flags)) ?? []
    if (short === undefined) continue
    option.short = short
    option.flags = `${short}, ${option.flags}`
  }
}
