/** The tests that run against the secured cluster, and how their clients log in. */
import type { PartialTest } from './missing-features.ts'

export type Login = 'anonymous' | 'certificate' | 'PLAIN' | 'SCRAM-SHA-512' | 'OAUTHBEARER'

export interface SecuredTest {
  readonly number: string
  readonly login: Login
  /** Default: the whole test. */
  readonly part?: PartialTest
}

const SHARE_GROUPS = 'share groups'
const credentials = { subtests: ['do_test:'], without: SHARE_GROUPS }

export const securedTests: readonly SecuredTest[] = [
  { number: '0097', login: 'certificate' },
  { number: '0109', login: 'anonymous' },
  { number: '0115', login: 'anonymous' },
  { number: '0119', login: 'anonymous' },
  {
    number: '0126',
    login: 'OAUTHBEARER',
    // The parts for cloud providers must stay out, because they could call a provider's metadata service.
    part: {
      subtests: [
        'producer and consumer with oidc configuration: client_credentials',
        'OIDC failing with expired JWT',
        'OIDC failing with invalid JWT',
      ],
      without: `${SHARE_GROUPS}, and other ways to get a token`,
    },
  },
  { number: '0135', login: 'PLAIN', part: credentials },
  { number: '0135', login: 'SCRAM-SHA-512', part: credentials },
  {
    number: '0142',
    login: 'SCRAM-SHA-512',
    part: {
      subtests: [
        'do_test_consumer:',
        'do_test_producer:',
        'do_test_txn_producer:',
        'do_test_reauth_failure:',
      ],
      without: SHARE_GROUPS,
    },
  },
  {
    number: '0142',
    login: 'OAUTHBEARER',
    part: { subtests: ['do_test_oauthbearer:'], without: SHARE_GROUPS },
  },
]

/** These count and delete ACLs, so nothing runs beside them. */
export const lastSecuredTests: readonly SecuredTest[] = [
  {
    number: '0081',
    login: 'SCRAM-SHA-512',
    part: {
      subtests: [
        'UserScramCredentials',
        'DescribeTopics',
        'with_authorized_ops',
        'CreateAcls',
        'DescribeAcls',
        'DeleteAcls',
      ],
      // DescribeCluster expects that `allow.everyone.if.no.acl.found` grants ClusterAction, which we refuse on purpose.
      without: 'what needs no login, and DescribeCluster',
    },
  },
]
