/**
 * Types that let a call have one signature for names and typed topics. When several overloads fail, the compile error begins with
 * "No overload matches this call". With a single signature, it names the misspelled option.
 */

/** A topic's name. The compiler infers `Probe` only if the argument is a name; otherwise it stays `never`. */
export type TopicName<Probe> = string | { readonly charAt: Probe }

/** Like `TopicName`, for a pattern. */
export type TopicPattern<Probe> = RegExp | { readonly lastIndex: Probe }

/**
 * `Raw` if the call has a `TopicName` or `TopicPattern`, and otherwise `Typed`. A default for `Typed` is not enough, because the
 * compiler ignores defaults while it checks a generic call among the arguments, as in `run('orders', webhook(options))`.
 * `Probe` is `unknown` in utility types such as `Parameters`.
 */
export type RawIfNamed<Probe, Raw, Typed> = [Probe] extends [never]
  ? Typed
  : unknown extends Probe
    ? Typed
    : Raw

/**
 * The type of an overload's rest parameter. If `Probe` matches, the overload needs one more argument, so the compiler skips it.
 * It then stays out of the compile error. Use this type only where explicit type arguments need an overload.
 */
export type SkipOverloadIf<Probe, Match> = [Probe] extends [Match] ? [skip: never] : []
