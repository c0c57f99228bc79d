/** Config keys of the schema registry's store. */
import { booleanKey, configArea } from '@millrace/base'

export const registryArea = configArea(
  {
    'schema.registry.takeover': booleanKey({
      default: false,
      text: "Whether the schema registry uses a topic `_schemas` that Confluent's registry has written to. Without it, ours is off, except for reads on `schema.registry.listeners`. Set it on all brokers, after the other registry or its mirror has stopped permanently. (ours)",
    }),
    'schema.providers.avro.validate.defaults': booleanKey({
      default: true,
      text: "Whether the schema registry rejects a new Avro schema in which a default does not fit its field. Stored and imported schemas are never checked. Confluent's registry has the same key, and there it is off by default. (ours)",
    }),
  },
  (values) => ({
    takesOverRegistry: values['schema.registry.takeover'],
    validatesAvroDefaults: values['schema.providers.avro.validate.defaults'],
  }),
)
