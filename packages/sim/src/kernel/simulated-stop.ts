/**
 * Thrown by every `Env` call of a dead process. Code that catches it gets it again at its next call, so a dead process
 * has no effect. The kernel ignores it from a dead process, and reports it from a live one.
 */
export class SimulatedStop extends Error {
  override readonly name = 'SimulatedStop'
}
