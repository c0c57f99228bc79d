/**
 * Client libraries that send heartbeats on time whatever their application does, and reconnect by themselves. A group
 * member that uses such a library is dead if it stays silent after its connection has closed. With other libraries, a
 * silent member may only be busy: kafkajs, for example, sends nothing while a handler runs.
 */
import { NATIVE_CLIENT_NAME } from '@millrace/protocol'
import { isLibrdkafka } from '../librdkafka-names.ts'

const LIBRARIES: ReadonlySet<string> = new Set([NATIVE_CLIENT_NAME, 'apache-kafka-java'])

/** @param clientSoftwareName from the connection's ApiVersions request */
export function heartbeatsInBackground(clientSoftwareName = ''): boolean {
  return LIBRARIES.has(clientSoftwareName) || isLibrdkafka(clientSoftwareName)
}
