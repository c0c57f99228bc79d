/** The methods of kafkajs's admin client that `Admin` has under another name, each with the call to use instead. */
export const KAFKAJS_ADMIN_METHODS = {
  createTopic: "use createTopics([{ name: 'orders' }])",
  deleteTopic: "use deleteTopics(['orders'])",
  deleteTopicRecords: 'use deleteRecords([{ topic, partition, before }])',
  fetchOffsets: 'use listGroupOffsets(group)',
  fetchTopicMetadata: "use describeTopics(['orders'])",
  fetchTopicOffsets: "use listOffsets([{ topic, partition, at: 'latest' }])",
  fetchTopicOffsetsByTimestamp: 'use listOffsets([{ topic, partition, at: { timestamp } }])',
  'resetOffsets setOffsets': 'use alterGroupOffsets(group, [{ topic, partition, offset }])',
}
