/** The methods of kafkajs's admin client that `Admin` has under another name, each with the call to use instead. */
const LIST_OFFSETS = "listOffsets([{ topic, partition, at: 'end' }])"
const ALTER_GROUP_OFFSETS = 'alterGroupOffsets(group, [{ topic, partition, offset }])'

export const KAFKAJS_ADMIN_METHODS = {
  createTopic: "createTopics([{ name: 'orders' }])",
  deleteTopic: "deleteTopics(['orders'])",
  deleteTopicRecords: 'deleteRecords([{ topic, partition, before }])',
  fetchOffsets: 'listGroupOffsets(group)',
  fetchTopicMetadata: "describeTopics(['orders'])",
  fetchTopicOffsets: LIST_OFFSETS,
  fetchTopicOffsetsByTimestamp: `${LIST_OFFSETS}, with a time as at`,
  resetOffsets: ALTER_GROUP_OFFSETS,
  setOffsets: ALTER_GROUP_OFFSETS,
}
