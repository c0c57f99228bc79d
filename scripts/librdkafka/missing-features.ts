/**
 * Tests that need features that Millrace does not have yet. When you add such a feature, remove its lines
 * here.
 */

/** By number: what the whole test is about. */
export const leftOut: Readonly<Record<string, string>> = {
  '0097': 'TLS',
  '0098': 'transactions',
  '0101': 'fetching from followers',
  '0103': 'transactions',
  '0115': 'ACLs',
  '0119': 'ACLs',
  '0126': 'SASL',
  '0129': 'transactions',
  '0135': 'SASL',
  '0142': 'SASL',
}

export interface PartialTest {
  /** Names of subtests, or parts of names. Default: all */
  readonly subtests?: readonly string[]
  /** An older Kafka, for which the test leaves out the rest by itself. */
  readonly kafkaVersion?: string
  readonly without: string
}

/** By number: tests of which a part is run. */
export const partial: Readonly<Record<string, PartialTest>> = {
  '0055': {
    subtests: ['standard', 'low linger', 'microsecond', 'high linger', '(500ms)', 'no acks', 'idempotence'],
    without: 'transactions',
  },
  '0061': { subtests: ['without transactions'], without: 'transactions' },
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
    without: 'ACLs, SCRAM users, group configs and a Kerberos key of brokers',
  },
  '0137': {
    subtests: ['with_seek', 'pause_and_resume', 'store_offset', 'eof_position'],
    without: 'transactions',
  },
  '0109': { kafkaVersion: '2.0.0', without: 'ACLs' },
}
