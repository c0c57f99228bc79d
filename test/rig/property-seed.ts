/**
 * Property tests use a fixed seed, like the check's simulator runs, so that a failure is caused by the change. To look
 * for new bugs, use a fresh seed: `PROPERTY_SEED=$RANDOM pnpm vitest run --project unit`.
 */
import fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1), includeErrorInReport: true })
