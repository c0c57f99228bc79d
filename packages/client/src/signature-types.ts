/**
 * Types that let a call have one signature for names and typed topics. When several overloads fail, the compile error begins with
 * "No overload matches this call". With a single signature, it names the misspelled option.
 */
import type { Topic } from './serde/topic.ts'

/** Assignable to every typed topic. */
type EveryTopic = Topic<never, never, unknown, unknown, never>

/**
 * A topic's name. The compiler infers `Probe` only if the argument is a name; otherwise it stays `never`. The probe is a topic, so
 * that a mock which takes names and typed topics covers it. Utility types, where `Probe` is `unknown`, see only typed topics.
 */
export type TopicName<Probe> = [Probe] extends [object]
  ? string | (EveryTopic & { readonly charAt: Probe })
  : never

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
