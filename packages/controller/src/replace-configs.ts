/** AlterConfigs: replaces all configs of a topic, broker or group. Omitted keys go back to their defaults. */
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import { handleIncrementalAlterConfigs, Operation } from './alter-configs.ts'
import type { Decision, DecisionContext } from './decision.ts'

type Request = RequestOf<'AlterConfigs'>

/** Behaves like an IncrementalAlterConfigs that sets the named keys and deletes the rest, with the same errors. */
export function handleAlterConfigs(
  { resources, validateOnly }: Request,
  context: DecisionContext,
): Decision<ResponseInputOf<'AlterConfigs'>> {
  const alterations = resources.map(({ resourceType, resourceName, configs }) => {
    const named = new Set(configs.map(({ name }) => name))
    const present = context.image.configs.forResource(resourceType, resourceName)
    return {
      resourceType,
      resourceName,
      configs: [
        ...configs.map(({ name, value }) => ({ name, configOperation: Operation.SET, value })),
        ...[...present.keys()]
          .filter((name) => !named.has(name))
          .map((name) => ({ name, configOperation: Operation.DELETE, value: null })),
      ],
    }
  })
  return handleIncrementalAlterConfigs({ resources: alterations, validateOnly }, context)
}
