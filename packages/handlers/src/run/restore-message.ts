/** Rebuilds a message from bytes that were kept elsewhere: in a retry topic, a repartition topic or a state store. */
import type { Cluster, SchemaWait } from '@millrace/client'
import { createValidatedMessage, Message, needsValidation, WriterSchemas } from '@millrace/reader'
import type { AnyMessage } from './route.ts'

/** @returns the message, or a loader if it needs validation or a schema lookup. The loader rejects if the lookup fails. */
export function restoreMessage(
  cluster: Cluster,
  ...[given, record]: ConstructorParameters<typeof Message<unknown, unknown>>
): AnyMessage | ((wait: SchemaWait) => Promise<AnyMessage>) {
  const schemas = WriterSchemas.of(cluster, given)
  const source = schemas?.collectFromRecord(record) ?? given
  if (schemas?.isReady !== false && !needsValidation(source)) return new Message(source, record)
  return async (wait) => {
    await schemas?.lookUp(wait)
    return needsValidation(source)
      ? await createValidatedMessage(source, record)
      : new Message(source, record)
  }
}
