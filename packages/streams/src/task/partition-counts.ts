/** Decides how many partitions a run's internal topics have, and which inputs must not gain any. */
import { MillraceError } from '@millrace/client'
import { TRANSFORM_SHAPE } from '../core/stored-shape.ts'
import type { Stage } from '../steps/stage.ts'

/** Whether all records of a key must be in one task. Other stages work with any number of partitions of each input. */
export function isKeyed({ inputs, stores, shape }: Stage): boolean {
  // Inputs of different sizes may be in separate tasks, which can't share a store.
  return stores.some(({ isUnkeyed }) => !isUnkeyed || inputs.length > 1) || shape === TRANSFORM_SHAPE
}

/**
 * A repartition topic must match the topics that it shares state with. Otherwise it keeps its size, which at first is that of its source.
 * @param existing the partition counts of all source topics, and of the repartition topics that exist
 * @returns the partition count of each stage's inputs
 * @throws MillraceError `PARTITIONS_DIFFER`
 */
export function countPartitions(
  stages: readonly Stage[],
  existing: ReadonlyMap<string, number>,
): Map<string, number> {
  const counts = new Map<string, number>()
  for (const stage of stages) {
    const { inputs } = stage
    const sources = inputs.flatMap(({ topic, upstream }) => (upstream === null ? topic : []))
    if (isKeyed(stage)) requireCoPartitioned(sources, existing)
    const model = sources[0] ?? inputs.find(({ topic }) => existing.has(topic))?.topic
    const count =
      model === undefined ? counts.get(inputs[0]!.upstream!.inputs[0]!.topic)! : existing.get(model)!
    for (const { topic } of inputs) counts.set(topic, isKeyed(stage) ? count : (existing.get(topic) ?? count))
  }
  return counts
}

function requireCoPartitioned(topics: readonly string[], counts: ReadonlyMap<string, number>): void {
  if (topics.every((name) => counts.get(name) === counts.get(topics[0]!))) return
  const listed = topics.map((name) => `${name} has ${counts.get(name)}`).join(', ')
  const text = `topics that share state need the same number of partitions, or a key's records would not meet: ${listed}. Copy one with a transform into a topic of the other's size, and read that copy. In a pipeline, add keyBy`
  throw new MillraceError('PARTITIONS_DIFFER', text)
}
