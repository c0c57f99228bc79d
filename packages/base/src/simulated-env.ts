/**
 * During a testkit simulation, `globalThis` has a function under this key that returns the caller's simulated `Env`. It
 * is a global because an application's clients and the testkit each have their own copy of this module.
 */
export const SIMULATED_ENV: unique symbol = Symbol.for('millrace.simulatedEnv')

export function isSimulating(): boolean {
  return SIMULATED_ENV in globalThis
}
