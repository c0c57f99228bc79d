/** Gives `Admin` the methods of kafkajs's admin client. */
import type { Cluster } from '../cluster/cluster.ts'
import { addForeignMethods } from '../observe/foreign-methods.ts'

/** The methods that `Admin` has under another name, each with the call to use instead. */
const RENAMED_METHODS = {
  createTopic: "use createTopics([{ name: 'orders' }])",
  deleteTopic: "use deleteTopics(['orders'])",
  deleteTopicRecords: 'use deleteRecords([{ topic, partition, before }])',
  fetchOffsets: 'use listGroupOffsets(group)',
  fetchTopicMetadata: "use describeTopics(['orders'])",
  fetchTopicOffsets: "use listOffsets([{ topic, partition, at: 'latest' }])",
  fetchTopicOffsetsByTimestamp: 'use listOffsets([{ topic, partition, at: { timestamp } }])',
  'resetOffsets setOffsets': 'use alterGroupOffsets(group, [{ topic, partition, offset }])',
}

/** Also adds `disconnect`, after which the client connects again when it is used, as in kafkajs. */
export function addKafkajsMethods<Admin extends { close(): Promise<void> }>(
  type: { readonly prototype: Admin },
  clusterOf: (admin: Admin) => Cluster,
): void {
  addForeignMethods(type, {
    name: 'Admin',
    warningsOf: (admin) => clusterOf(admin).warnings,
    methods: {
      ...RENAMED_METHODS,
      async disconnect() {
        clusterOf(this).disconnect()
      },
    },
  })
}
