/** Config keys of the schema registry's store. */
import { booleanKey, configArea } from '@millrace/base'

export const registryArea = configArea(
  {
    'schema.registry.takeover': booleanKey({
      default: false,
      text: "Whether the schema registry may write to a topic `_schemas` that Confluent's registry has written to. Without it, ours only reads such a topic. Set it on all brokers, after the other registry or its mirror has stopped for good. (ours)",
    }),
  },
  (values) => ({ takesOverRegistry: values['schema.registry.takeover'] }),
)
