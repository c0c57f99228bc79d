/** The methods of kafkajs's admin client that `Admin` has under another name, each with the call to use instead. */
const ALTER_GROUP_OFFSETS = 'alterGroupOffsets(group, [{ topic, partition, offset }])'

export const KAFKAJS_ADMIN_METHODS = {
  createTopic: "createTopics([{ name: 'orders' }])",
  deleteTopic: "deleteTopics(['orders'])",
  deleteTopicRecords: 'deleteRecords([{ topic, partition, before }])',
  fetchOffsets: 'listGroupOffsets(group)',
  fetchTopicMetadata: "describeTopics(['orders'])",
  fetchTopicOffsets: "listOffsets([{ topic, partition, at: 'latest' }])",
  fetchTopicOffsetsByTimestamp: 'listOffsets([{ topic, partition, at: { timestamp } }])',
  resetOffsets: ALTER_GROUP_OFFSETS,
  setOffsets: ALTER_GROUP_OFFSETS,
}
