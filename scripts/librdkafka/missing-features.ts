/**
 * Tests that need features that Millrace does not have yet. When you add such a feature, remove its lines
 * here.
 */

export type GroupProtocol = 'classic' | 'consumer'

export interface PartialTest {
  /** Names of subtests, or parts of names. */
  readonly subtests: readonly string[]
  readonly without: string
}

/** By number: tests of which a part is run. */
export const partial = (protocol: GroupProtocol): Readonly<Record<string, PartialTest>> => ({
  '0019': { subtests: ['do_test_list_groups:'], without: 'the part that needs no broker' },
  '0081': {
    subtests: [
      'unclean_destroy',
      'CreateTopics',
      'DeleteTopics',
      'CreatePartitions',
      'DescribeConfigs:',
      'DescribeConfigs_groups',
      'DeleteRecords',
      'ListConsumerGroups:',
      // The suite itself has this part only for classic groups.
      ...(protocol === 'classic' ? ['DescribeConsumerGroups:'] : []),
      'DescribeTopics',
      'DescribeCluster',
      'DeleteGroups',
      'ConsumerGroupOffsets',
      'ListOffsets',
    ],
    without: 'what needs a login or a Kerberos key of brokers',
  },
})
