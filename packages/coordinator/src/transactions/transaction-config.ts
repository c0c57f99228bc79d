/** The transaction coordinator's config keys and settings. */
import { configArea, type ConfigOf, intKey } from '@millrace/base'

export const transactionCoordinatorArea = configArea(
  {
    'transaction.max.timeout.ms': intKey({
      default: 900_000,
      min: 1,
      unit: 'ms',
      text: 'Longest transaction timeout that producers may ask for. A transaction is aborted when its timeout ends. Until then it holds up consumers that read only committed records.',
    }),
    'transactional.id.expiration.ms': intKey({
      default: 604_800_000,
      min: 1,
      unit: 'ms',
      text: 'How long a transactional id without an open transaction is kept after its last change.',
    }),
    'transaction.remove.expired.transaction.cleanup.interval.ms': intKey({
      default: 3_600_000,
      min: 1,
      unit: 'ms',
      text: 'How often transactional ids are checked against their expiration.',
    }),
  },
  (values) => ({
    maxTimeoutMs: values['transaction.max.timeout.ms'],
    idExpirationMs: values['transactional.id.expiration.ms'],
    expirationCheckIntervalMs: values['transaction.remove.expired.transaction.cleanup.interval.ms'],
  }),
)

export type TransactionCoordinatorConfig = ConfigOf<typeof transactionCoordinatorArea>
