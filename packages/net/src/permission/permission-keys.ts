/** Config keys that turn ACLs on, and that exempt principals from them. */
import { booleanKey, type ConfigOf, configArea, enumKey, optionalStringKey } from '@millrace/base'

const AUTHORIZERS = [
  'StandardAuthorizer',
  'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'AclAuthorizer',
  'kafka.security.authorizer.AclAuthorizer',
] as const

export const permissionArea = configArea(
  {
    'authorizer.class.name': {
      ...enumKey<string>({
        default: '',
        values: AUTHORIZERS,
        text: "Turns ACLs on: a client may then do only what an ACL allows. All values select the same authorizer, which follows the rules of Kafka's StandardAuthorizer. Set it on every broker and controller.",
      }),
      default: null as string | null,
      nullable: true as const,
    },
    'super.users': optionalStringKey({
      text: "Principals that may do everything, separated by semicolons, such as `User:admin;User:CN=node-2`. A node's own principal is always a super user. List the other nodes here if they have other principals.",
    }),
    'allow.everyone.if.no.acl.found': booleanKey({
      default: false,
      text: 'Whether everyone may use a resource that has no ACLs at all. Unlike in Kafka, this never lets a client act as a node.',
    }),
  },
  (values) => ({
    hasAuthorizer: values['authorizer.class.name'] !== null,
    superUsers: (values['super.users'] ?? '')
      .split(';')
      .map((principal) => principal.trim())
      .filter((principal) => principal !== ''),
    allowsEveryoneWithoutAcl: values['allow.everyone.if.no.acl.found'],
  }),
)

export type PermissionConfig = ConfigOf<typeof permissionArea>
