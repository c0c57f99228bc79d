/** The users of a secured cluster, and the nodes' settings for it. */
import { type ClientOptions, MillraceError } from '@millrace/client'

export interface SecurityLoad {
  /** Mean pause of the administrator between two changes. */
  readonly changeEveryMs: number
  /** When the first user is deleted. */
  readonly firstUserMs: number
  /** How many nodes are killed while the cluster starts and stores its first users. */
  readonly earlyKills: number
  /** `security.metadata.max.age.ms`; default: the node's own. */
  readonly metadataAgeMsMax?: number
}

/** The cluster's first user. It is a super user and creates `ROOT`. Later `ROOT` deletes it. */
export const FOUNDER = 'founder'
export const ROOT = 'root'
/** These users and their ACLs come and go. */
export const GUESTS = ['guest1', 'guest2'] as const
/** This user never has an ACL. */
export const STRANGER = 'stranger'
/** The topic that probes use. Partition N has one replica, on the Nth broker. */
export const VAULT = 'vault'

export function passwordOf(user: string): string {
  return `secret of ${user}`
}

export function loginOf(user: string): NonNullable<ClientOptions['sasl']> {
  return { mechanism: 'scram-sha-256', username: user, password: passwordOf(user) }
}

export function securedSettings({ metadataAgeMsMax }: SecurityLoad): Record<string, string | number> {
  return {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
    'sasl.node.username': 'node',
    'sasl.node.password': passwordOf('node'),
    'initial.user.name': FOUNDER,
    'initial.user.password': passwordOf(FOUNDER),
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': `User:${FOUNDER};User:${ROOT}`,
    ...(metadataAgeMsMax !== undefined && { 'security.metadata.max.age.ms': metadataAgeMsMax }),
  }
}

/** Whether faults can explain a client's error. They can't explain that a user with enough rights is refused. */
export function isOfFaults(error: unknown): error is MillraceError {
  return error instanceof MillraceError && !/^SASL$|AUTHORIZATION_FAILED$/.test(error.code)
}
