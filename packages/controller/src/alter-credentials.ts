/**
 * AlterUserScramCredentials (KIP-554), and the cluster's first user. As in Kafka, a request may change each user once.
 * The salted password is never stored, because it would be enough to authenticate.
 */
import { credentialKey, type MetadataImage, usersSecret, usersSecretRecord } from '@millrace/metadata'
import {
  ErrorCode,
  metadataRecord,
  type MetadataRecord,
  type RequestOf,
  type ResponseInputOf,
} from '@millrace/protocol'
import { type Decision, type DecisionContext, createRejection, type Rejection } from './decision.ts'

type Request = RequestOf<'AlterUserScramCredentials'>
type Deletion = Request['deletions'][number]
export type Upsertion = Request['upsertions'][number]
type Context = Pick<DecisionContext, 'image' | 'secrets'>

const ITERATIONS_MIN = 4096
const ITERATIONS_MAX = 16_384
/** Keyed by mechanism code: 1 is SCRAM-SHA-256, and 2 is SCRAM-SHA-512. */
const SALTED_PASSWORD_BYTES = new Map([
  [1, 32],
  [2, 64],
])
/** These limits keep every SASL message small. */
const NAME_LENGTH_MAX = 1000
const SALT_BYTES_MAX = 1024
const CHANGES_MAX = 10_000

export function handleAlterUserScramCredentials(
  { deletions, upsertions }: Request,
  context: Context,
): Decision<ResponseInputOf<'AlterUserScramCredentials'>> {
  const { image } = context
  const all = [...deletions, ...upsertions]
  const requestError = validateRequest(all.length)
  const records: MetadataRecord[] = []
  const results = [...Map.groupBy(all, ({ name }) => name)].map(([user, changes]) => {
    const problem = requestError ?? validateUserChanges(changes, image)
    if (problem === null) records.push(toCredentialRecord(changes[0]!, context))
    return { user, ...problem }
  })
  if (records.length > 0 && usersSecret(image) === null)
    records.push(usersSecretRecord(context.secrets.generateSecret()))
  return { records, response: { results } }
}

/** The records that store the first user. There are none if the cluster has ever had a user. */
export function firstUserRecords(
  upsertions: readonly Upsertion[],
  context: Context,
): readonly MetadataRecord[] {
  const { image, secrets } = context
  if (usersSecret(image) !== null) return []
  return [
    ...upsertions.map((upsertion) => toCredentialRecord(upsertion, context)),
    usersSecretRecord(secrets.generateSecret()),
  ]
}

function validateRequest(changes: number): Rejection | null {
  return changes <= CHANGES_MAX
    ? null
    : createRejection(ErrorCode.POLICY_VIOLATION, `A request may change at most ${CHANGES_MAX} credentials.`)
}

function validateUserChanges(
  [change, ...more]: readonly (Deletion | Upsertion)[],
  image: MetadataImage,
): Rejection | null {
  const twice = createRejection(
    ErrorCode.DUPLICATE_RESOURCE,
    'A user credential cannot be altered twice in the same request',
  )
  return validateChange(change!, image) ?? (more.length > 0 ? twice : null)
}

/** Checks that also exist in Kafka use Kafka's error messages. */
function validateChange(change: Deletion | Upsertion, { security }: MetadataImage): Rejection | null {
  const unacceptable = (message: string): Rejection =>
    createRejection(ErrorCode.UNACCEPTABLE_CREDENTIAL, message)
  const keyBytes = SALTED_PASSWORD_BYTES.get(change.mechanism)
  if (change.name === '') return unacceptable('Username must not be empty')
  if (keyBytes === undefined)
    return createRejection(ErrorCode.UNSUPPORTED_SASL_MECHANISM, 'Unknown SCRAM mechanism')
  if (!('salt' in change)) {
    return security.credentials.has(credentialKey(change))
      ? null
      : createRejection(
          ErrorCode.RESOURCE_NOT_FOUND,
          'Attempt to delete a user credential that does not exist',
        )
  }
  const { name, iterations, salt, saltedPassword } = change
  if (iterations < ITERATIONS_MIN) return unacceptable('Too few iterations')
  if (iterations > ITERATIONS_MAX) return unacceptable('Too many iterations')
  if (name.length > NAME_LENGTH_MAX || name.includes('\0'))
    return unacceptable(`Username must have at most ${NAME_LENGTH_MAX} characters, and no NUL`)
  if (salt.length === 0 || salt.length > SALT_BYTES_MAX)
    return unacceptable(`The salt must have 1 to ${SALT_BYTES_MAX} bytes`)
  return saltedPassword.length === keyBytes
    ? null
    : unacceptable(`The salted password must have ${keyBytes} bytes`)
}

function toCredentialRecord(change: Deletion | Upsertion, { secrets }: Context): MetadataRecord {
  const { name, mechanism } = change
  if (!('salt' in change)) return metadataRecord('RemoveUserScramCredentialRecord', { name, mechanism })
  const { iterations, saltedPassword } = change
  const keys = secrets.deriveScramKeys(mechanism, saltedPassword)
  // The salt is copied, because the request's memory is reused before the record is written.
  const salt = new Uint8Array(change.salt)
  return metadataRecord('UserScramCredentialRecord', { name, mechanism, iterations, salt, ...keys })
}
