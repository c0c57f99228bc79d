/** The tests that run against the secured cluster, and how their clients log in. */
import type { PartialTest } from './missing-features.ts'

export type Login = 'anonymous' | 'certificate' | 'PLAIN' | 'SCRAM-SHA-512' | 'OAUTHBEARER'

export interface SecuredTest {
  readonly number: string
  readonly login: Login
  /** Default: the whole test. */
  readonly part?: PartialTest
}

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
        'share consumer with oidc configuration: client_credentials',
        'OIDC share consumer failing with',
        'OIDC failing with expired JWT',
        'OIDC failing with invalid JWT',
      ],
      without: 'other ways to get a token',
    },
  },
  { number: '0135', login: 'PLAIN' },
  { number: '0135', login: 'SCRAM-SHA-512' },
  { number: '0142', login: 'SCRAM-SHA-512' },
  {
    number: '0142',
    login: 'OAUTHBEARER',
    part: { subtests: ['_oauthbearer:'], without: 'what runs with SCRAM' },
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
