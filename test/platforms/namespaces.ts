/**
 * Gives a command its own mounts, processes and network. The network has only loopback, so every port is free.
 *
 * Invariant: when the command or the test process ends, the kernel ends all processes inside and drops their mounts.
 */
import { requireDebianPackages } from './downloads.ts'

export type Command = readonly [program: string, ...args: string[]]

export function requireRoot(): void {
  if (process.platform !== 'linux' || process.arch !== 'x64' || process.getuid?.() !== 0)
    throw new Error('the platform tests create namespaces and mounts: run them as root on x64 Debian')
}

/** @param setup runs first, inside the namespaces; a failure there fails the whole command */
export function inNamespaces(setup: readonly Command[], command: Command): Command {
  requireDebianPackages('iproute2')
  return withOwnProcesses(['--net'], ['ip link set lo up', ...[...setup, command].map(shellLine)].join('\n'))
}

/** @param flags more options of `unshare`; without `--net`, the script has the machine's network */
export function withOwnProcesses(flags: readonly string[], script: string): Command {
  const unshare = ['unshare', '--mount', '--pid', '--mount-proc', '--kill-child', ...flags]
  // The last line keeps the shell as process 1, which must reap orphans, and ignores most signals.
  return ['setpriv', '--pdeathsig=KILL', ...unshare, 'sh', '-ec', `${script}\nexit`]
}

export function shellLine(command: Command): string {
  return command.map((word) => `'${word.replaceAll("'", String.raw`'\''`)}'`).join(' ')
}
