/**
 * `--stop-with-parent`: a command stops cleanly when its IPC channel closes. The parent closes it with
 * `child.disconnect()`, or by exiting for any reason. A signal can't do this on Windows, where `kill()` is always abrupt.
 */
import { Option } from 'commander'
import { usageError } from './cli-error.ts'

export function stopWithParentOption(): Option {
  return new Option(
    '--stop-with-parent',
    "for a process started with Node's fork(): stop cleanly when the parent disconnects or exits",
  )
}

/** @returns a signal that aborts when the channel closes @throws CliError if this process has no channel */
export function parentDisconnected(): AbortSignal {
  if (process.send === undefined)
    throw usageError('--stop-with-parent needs an IPC channel', "Start the process with Node's fork().")
  // The channel may have closed while the modules were loading.
  if (!process.connected) return AbortSignal.abort()
  const controller = new AbortController()
  process.once('disconnect', () => controller.abort())
  // The channel must not keep this process alive after the command has ended.
  process.channel?.unref()
  return controller.signal
}
