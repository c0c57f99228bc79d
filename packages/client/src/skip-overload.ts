/** A type that keeps an overload out of compile errors. */

/**
 * The type of an overload's rest parameter. If `Probe` matches, the overload needs one more argument, so the compiler skips it.
 *
 * When several overloads fail, the error begins with "No overload matches this call". When only one is left, the error names the
 * misspelled option. So prefer one generic signature, and use this type only where explicit type arguments need an overload.
 */
export type SkipOverloadIf<Probe, Match> = [Probe] extends [Match] ? [skip: never] : []
