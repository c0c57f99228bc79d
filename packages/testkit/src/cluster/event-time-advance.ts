/**
 * One call of `advanceEventTime`. Raises the watermarks of the runs' stages, each by as much as its own and all later grace periods need.
 *
 * Invariant: a stage is advanced only when the stages before it have committed their results, and it has processed those. So the
 * advance makes no record late.
 */
import type { ObservedInput } from '@millrace/base'
import { type Admin, type CallOptions, partitionName } from '@millrace/client'
import type { GroupRun } from './run-tracker.ts'

interface CommittedInput extends ObservedInput {
  readonly group: string
  readonly outputMs: number
  /** An application that a simulation has killed still shows its partitions, so there can be several owners. */
  readonly owners: readonly ObservedInput[]
}

/** The input partitions of a stage, in all members. */
type Stage = readonly CommittedInput[]

export class EventTimeAdvance {
  readonly #admin: Admin
  readonly #call: CallOptions
  #toMs: number | undefined

  /** @param toMs undefined: the time of the newest record */
  constructor(admin: Admin, call: CallOptions, toMs: number | undefined) {
    this.#admin = admin
    this.#call = call
    this.#toMs = toMs
  }

  /** Advances the stages that are ready for it. @returns what is still missing; null when all results are committed */
  async step(runs: readonly GroupRun[]): Promise<string | null> {
    if (runs.length === 0)
      return 'this process has no transform, aggregate, join or pipeline that uses the cluster'
    const inputs = await this.#readProcessedInputs(runs)
    if (typeof inputs === 'string') return inputs
    const toMs = (this.#toMs ??= Math.max(...inputs.map(({ newestMs }) => newestMs)))
    const stages = [...Map.groupBy(inputs, ({ group, stage }) => `${group} ${stage}`).values()]
    const targetOf = (stage: Stage): number => Math.ceil(toMs + 1 + lagFrom(stage, stages))
    const pending = stages.filter((stage) =>
      stage.some(({ outputMs, lagMs }) => outputMs < Math.floor(targetOf(stage) - lagMs)),
    )
    if (pending.length === 0) return null
    const first = preferring(
      pending,
      (stage) => !pending.some((other) => other !== stage && leadsTo(other, stage, stages)),
    )
    // An empty topic may be about to get the first record from a handler that has not listed its outputs.
    const next = preferring(first, (stage) => !hasEmptyTopic(stage))
    const highestMs = Math.max(...stages.map(targetOf))
    for (const owner of inputs.flatMap(({ owners }) => owners)) owner.expectUpTo(highestMs)
    for (const stage of next)
      for (const owner of stage.flatMap(({ owners }) => owners)) owner.advanceTo(targetOf(stage))
    const { group, topic } = next[0]![0]!
    return `group ${group} has not committed its results for ${topic}`
  }

  /** @returns what is missing, unless every input partition is assigned and committed up to its end */
  async #readProcessedInputs(runs: readonly GroupRun[]): Promise<CommittedInput[] | string> {
    const existing = new Set((await this.#admin.listTopics(this.#call)).map(({ name }) => name))
    const inputs: (CommittedInput & { readonly offset: number })[] = []
    for (const [group, members] of Map.groupBy(runs, (run) => run.group)) {
      const assigned = members.flatMap((member) => member.inputs)
      const named = new Set([
        ...members.flatMap(({ topics }) => topics),
        ...assigned.map(({ topic }) => topic),
      ])
      if (named.size === 0) return `group ${group} has no partitions`
      const names = [...named].filter((topic) => existing.has(topic))
      const offsets = await this.#admin.listGroupOffsets(group, { ...this.#call, type: 'consumer' })
      const commits = new Map(offsets.map((each) => [partitionName(each), each]))
      for (const { name: topic, partitions } of await this.#admin.describeTopics(names, this.#call))
        for (const { partition } of partitions) {
          const name = partitionName({ topic, partition })
          const owners = assigned.filter((each) => partitionName(each) === name)
          const input = owners.at(-1)
          const commit = commits.get(name)
          if (input === undefined || commit === undefined)
            return `group ${group} has not begun to process ${name}`
          inputs.push({
            ...input,
            group,
            owners,
            offset: commit.offset,
            outputMs: input.outputMsOf(commit.metadata),
          })
        }
    }
    // The ends are read after the commits, so they include the output of those commits.
    const ends = await this.#admin.listOffsets(
      inputs.map(({ topic, partition }) => ({ topic, partition, at: 'latest' })),
      { ...this.#call, isolationLevel: 'read_uncommitted' },
    )
    const behind = inputs.find(({ offset }, at) => offset < ends[at]!.offset)
    return behind === undefined
      ? inputs
      : `group ${behind.group} has not processed ${partitionName(behind)} from offset ${behind.offset} on`
  }
}

function feeds(one: Stage, other: Stage): boolean {
  const { group, stage } = one[0]!
  return other.some(
    (input) =>
      (input.group === group && input.fedByStage === stage) || one.some((each) => each.writes(input.topic)),
  )
}

/** @param stages those that the path may still pass, so that it ends in a cycle too */
function leadsTo(one: Stage, other: Stage, stages: readonly Stage[]): boolean {
  const rest = stages.filter((each) => each !== one)
  return rest.some((next) => feeds(one, next) && (next === other || leadsTo(next, other, rest)))
}

/** The grace periods on the longest path from the stage's input to the end of the chain. */
function lagFrom(stage: Stage, stages: readonly Stage[]): number {
  const rest = stages.filter((each) => each !== stage)
  const later = rest.filter((next) => feeds(stage, next)).map((next) => lagFrom(next, rest))
  return Math.max(0, stage[0]!.lagMs) + Math.max(0, ...later)
}

function hasEmptyTopic(stage: Stage): boolean {
  const topics = [...Map.groupBy(stage, ({ topic }) => topic).values()]
  return topics.some((inputs) => inputs.every(({ newestMs }) => newestMs === -Infinity))
}

function preferring(stages: readonly Stage[], isPreferred: (stage: Stage) => boolean): readonly Stage[] {
  const preferred = stages.filter(isPreferred)
  return preferred.length > 0 ? preferred : stages
}
