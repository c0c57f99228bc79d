/** Marks the tombstone of a null result, so that a reader without `nullable` still gets null if its serde has a null of its own. */
import { registrationOf } from '@millrace/client'
import type { Cluster, Topic } from '@millrace/client'
import { NULL_HEADER } from '@millrace/reader'
import type { MessageHeader } from '@millrace/reader'

export function tombstoneHeadersOf(
  cluster: Cluster,
  { name, value }: Topic<unknown, unknown, unknown, unknown>,
): MessageHeader[] {
  const writer = registrationOf(value)?.writerAt({ cluster, topic: name, field: 'value' })
  const serde = writer?.serde ?? value
  try {
    const encoded = (serde.validation ?? serde).encode(null)
    if (encoded === null) return []
    if (writer === undefined) return [{ key: NULL_HEADER, value: Buffer.from(encoded) }]
    // A registry's bytes would need a schema id, so the reader can't validate them. A synchronous validator throws here.
    void serde.validation?.check(null)?.catch(() => undefined)
    return [{ key: NULL_HEADER, value: null }]
  } catch {
    // The serde has no null of its own, so its readers need `nullable`.
    return []
  }
}
