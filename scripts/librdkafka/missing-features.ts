/**
 * Tests that need features that Millrace does not have yet. When you add such a feature, remove its lines
 * here.
 */

/** By number: what the whole test is about. */
export const leftOut: Readonly<Record<string, string>> = {
  '0101': 'fetching from followers',
}

export interface PartialTest {
  /** Names of subtests, or parts of names. */
  readonly subtests: readonly string[]
  readonly without: string
}

/** By number: tests of which a part is run. */
export const partial: Readonly<Record<string, PartialTest>> = {
  '0081': {
    subtests: [
      'unclean_destroy',
      'CreateTopics',
      'DeleteTopics',
      'CreatePartitions',
      'DescribeConfigs:',
      'DeleteRecords',
      'ListConsumerGroups:',
      'DescribeConsumerGroups:',
      'DescribeTopics',
      'DescribeCluster',
      'DeleteGroups',
      'ConsumerGroupOffsets',
      'ListOffsets',
    ],
    without: 'what needs a login, group configs and a Kerberos key of brokers',
  },
}
