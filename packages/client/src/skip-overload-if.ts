/** Keeps an overload out of compile errors, which would otherwise begin with "No overload matches this call". */

/**
 * The type of an overload's rest parameter. If `Probe` matches, the overload needs one more argument, so the compiler skips it.
 * It then stays out of the compile error. Use this type only where explicit type arguments need an overload.
 *
 * A probe that must not match by default has the default `unknown`. Without `strictNullChecks`, `undefined` matches every type.
 */
export type SkipOverloadIf<Probe, Match> = [Probe] extends [Match] ? [skip: never] : []
