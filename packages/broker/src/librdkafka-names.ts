/** Recognizes librdkafka by the name in a connection's ApiVersions request (KIP-511). */

/** Confluent's clients for Python, Go, .NET and JavaScript are librdkafka under another name. */
const CONFLUENT_PREFIX = 'confluent-kafka-'

export function isLibrdkafka(clientSoftwareName = ''): boolean {
  return clientSoftwareName === 'librdkafka' || clientSoftwareName.startsWith(CONFLUENT_PREFIX)
}
