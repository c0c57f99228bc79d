/** Manages SCRAM credentials (KIP-554). A password never leaves the client: the cluster gets a salted hash. */
import { anything, int, type OptionTable, text } from '@millrace/base'
import type { ClientEnv } from '@millrace/base'
import { saltOnThisThread } from '@millrace/credentials'
import { ErrorCode } from '@millrace/protocol'
import type { RequestInputOf } from '@millrace/protocol'
import type { Cluster } from '../cluster/cluster.ts'
import { resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import type { ItemOutcome } from '../cluster/batch-operation.ts'
import { ConfigError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { mayHaveTakenEffect } from '../retry/retry-policy.ts'
import { requireSuccess } from './quorum-operations.ts'
import { requireFields, requireList } from './require-list.ts'
import { requestRightsChange } from './rights-request.ts'

const MECHANISMS = {
  'scram-sha-256': { id: 1, hash: 'sha256' },
  'scram-sha-512': { id: 2, hash: 'sha512' },
} as const
/** A SCRAM mechanism for which a password can be stored. */
export type ScramMechanism = keyof typeof MECHANISMS
/** The SCRAM mechanisms for which passwords can be stored. */
export const SCRAM_MECHANISMS = Object.keys(MECHANISMS) as readonly ScramMechanism[]

/** Kafka's limits for the iteration count. */
const ITERATIONS_MIN = 4096
const ITERATIONS_MAX = 16_384
const ITERATIONS_DEFAULT = 8192
const SALT_BYTES = 32

/** A password to store for a user. */
export interface ScramPassword {
  readonly name: string
  readonly password: string
  /** The mechanisms to set. Default: both. For an omitted mechanism, the user's previous password stays valid. */
  readonly mechanisms?: readonly ScramMechanism[] | undefined
  /** Rounds of hashing, from 4096 to 16384. Default 8192. */
  readonly iterations?: number | undefined
}

/** A stored user, without its secrets. */
export interface ScramUser {
  readonly name: string
  /** One credential for each mechanism that the user can authenticate with. */
  readonly credentials: readonly { readonly mechanism: ScramMechanism; readonly iterations: number }[]
}

type AlterCredentialsRequest = RequestInputOf<'AlterUserScramCredentials'>
type Upsertion = AlterCredentialsRequest['upsertions'][number]

export async function setScramUsers(
  cluster: Cluster,
  users: readonly ScramPassword[],
  scope: CallScope,
): Promise<void> {
  requireList('setScramUsers', users, { name: 'billing', password: '…' })
  for (const user of users) validateScramPassword(user)
  const byName = new Map<string, Upsertion[]>()
  // Hash one user's password at a time, because Node's small thread pool also serves file I/O and DNS lookups.
  for (const user of users) {
    if (byName.has(user.name)) throw new ConfigError(`setScramUsers got the user ${user.name} twice`)
    scope.signal?.throwIfAborted()
    const hashes = resolveMechanisms(user.mechanisms).map((mechanism) =>
      createSaltedCredential(cluster.env, user, mechanism),
    )
    byName.set(user.name, await Promise.all(hashes))
  }
  const batch = { what: 'set passwords', keys: [...byName.keys()] }
  await runBatchOperation(cluster, batch, scope, async (pending, signal) => {
    const outcomes = new Map<string, ItemOutcome<true>>(pending.map((name) => [name, true]))
    const rejected = new Set<string>()
    // Send one request per mechanism, because Kafka allows only one change per user in a request.
    for (const { id } of Object.values(MECHANISMS)) {
      const upsertions = pending
        .filter((name) => !rejected.has(name))
        .flatMap((name) => byName.get(name)!.filter(({ mechanism }) => mechanism === id))
      if (upsertions.length === 0) continue
      const request = { deletions: [], upsertions }
      const { results } = await requestRightsChange(cluster, 'AlterUserScramCredentials', request, signal)
      for (const { user, errorCode, errorMessage } of results) {
        if (errorCode === ErrorCode.NONE) continue
        // After a timeout the password may be stored, so the old one must not stay valid for the other mechanism.
        if (errorCode !== ErrorCode.REQUEST_TIMED_OUT) rejected.add(user)
        const outcome = resultOrError<true>(
          errorCode,
          `set the password of ${user}`,
          errorMessage,
          () => true,
          cluster.needs('alter'),
        )
        outcomes.set(user, outcome)
      }
    }
    return outcomes
  })
}

/** Deleting a user succeeds if the user had a credential for at least one of `mechanisms`. */
export async function deleteScramUsers(
  cluster: Cluster,
  names: readonly string[],
  mechanisms: readonly ScramMechanism[] | undefined,
  scope: CallScope,
): Promise<void> {
  requireList('deleteScramUsers', names, 'billing')
  const ids = resolveMechanisms(mechanisms).map((mechanism) => MECHANISMS[mechanism].id)
  /** Users with a credential that was deleted, or may have been deleted by an attempt that got no response. */
  const found = new Set<string>()
  const batch = { what: 'delete users', keys: [...new Set(names)] }
  await runBatchOperation(cluster, batch, scope, async (pending, signal) => {
    const failures = new Map<string, { errorCode: number; errorMessage: string | null }>()
    for (const mechanism of ids) {
      const request = { deletions: pending.map((name) => ({ name, mechanism })), upsertions: [] }
      const { results } = await requestRightsChange(
        cluster,
        'AlterUserScramCredentials',
        request,
        signal,
      ).catch((error: unknown) => {
        if (mayHaveTakenEffect(error)) for (const name of pending) found.add(name)
        throw error
      })
      for (const result of results) {
        const { user, errorCode } = result
        if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.REQUEST_TIMED_OUT) found.add(user)
        if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.RESOURCE_NOT_FOUND)
          failures.set(user, result)
      }
    }
    return new Map(
      pending.map((name) => {
        const { errorCode, errorMessage } = failures.get(name) ?? {
          errorCode: found.has(name) ? ErrorCode.NONE : ErrorCode.RESOURCE_NOT_FOUND,
          errorMessage: 'there is no such user',
        }
        return [
          name,
          resultOrError(errorCode, `delete user ${name}`, errorMessage, () => true, cluster.needs('alter')),
        ]
      }),
    )
  })
}

/** @param names null for all users */
export async function describeScramUsers(
  cluster: Cluster,
  names: readonly string[] | null,
  scope: CallScope,
): Promise<ScramUser[]> {
  const what = 'describe users'
  const sendRequest = async (
    asked: readonly string[] | null,
    signal: AbortSignal,
  ): Promise<Map<string, ItemOutcome<ScramUser>>> => {
    const request = { users: asked?.map((name) => ({ name })) ?? null }
    const response = await cluster.requestController('DescribeUserScramCredentials', request, signal)
    requireSuccess(response, what, cluster.needs('describe'))
    return new Map(
      response.results.map(({ user: name, errorCode, errorMessage, credentialInfos }) => {
        const credentials = SCRAM_MECHANISMS.flatMap((mechanism) =>
          credentialInfos
            .filter((info) => info.mechanism === MECHANISMS[mechanism].id)
            .map(({ iterations }) => ({ mechanism, iterations })),
        )
        return [
          name,
          resultOrError(errorCode, `describe user ${name}`, errorMessage, () => ({ name, credentials })),
        ]
      }),
    )
  }
  if (names !== null) {
    requireList('describeScramUsers', names, 'billing')
    return await runBatchOperation(cluster, { what, keys: [...new Set(names)] }, scope, sendRequest)
  }
  const all = await cluster.retrying(what, scope, (signal) => sendRequest(null, signal))
  return [...all.keys()].toSorted().map((name) => {
    const outcome = all.get(name)!
    if (outcome instanceof Error) throw outcome
    return outcome
  })
}

const USER_FIELDS = {
  name: text(),
  password: text(),
  mechanisms: anything(),
  iterations: int(ITERATIONS_MIN, ITERATIONS_MAX),
} satisfies OptionTable<ScramPassword>

function validateScramPassword(user: ScramPassword): void {
  requireFields('a user', USER_FIELDS, user)
  const { name, password } = user
  if (password === '' || password.includes('\0'))
    throw new ConfigError(`the password of ${name} is empty or has a zero byte: SASL cannot carry it`)
}

function resolveMechanisms(given: readonly ScramMechanism[] = SCRAM_MECHANISMS): ScramMechanism[] {
  const known = SCRAM_MECHANISMS.filter((mechanism) => Array.isArray(given) && given.includes(mechanism))
  if (known.length > 0 && known.length === new Set(given).size) return known
  throw new ConfigError(`mechanisms must list ${SCRAM_MECHANISMS.join(', ')} or both`)
}

async function createSaltedCredential(
  env: ClientEnv,
  user: ScramPassword,
  mechanism: ScramMechanism,
): Promise<Upsertion> {
  const { name, password, iterations = ITERATIONS_DEFAULT } = user
  const { id, hash } = MECHANISMS[mechanism]
  const { entropy, saltPassword = saltOnThisThread } = env
  const salt = Buffer.from(entropy.bytes(SALT_BYTES))
  const saltedPassword = await saltPassword({ hash, name, password }, salt, iterations)
  return { name, mechanism: id, iterations, salt, saltedPassword }
}
