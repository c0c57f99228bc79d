/**
 * Thrown by every `Env` call of a dead process. If code catches the error, its next call throws again, so a dead
 * process has no effect. The kernel ignores this error in a dead process, and reports it in a live process.
 */
export class SimulatedStop extends Error {
  override readonly name = 'SimulatedStop'
}
