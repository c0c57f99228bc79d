/** The defaults and ranges of the options of consumers, groups, runs and transforms. */
import { checkOptions } from '@millrace/client'
import { describe, expect, it } from 'vitest'
import { resolveConsumerOptions } from '../../reader/src/consumer-options.ts'
import { resolveGroupOptions, SUBSCRIBE_OPTIONS } from '../../reader/src/group/group-options.ts'
import { RUN_BATCHES_OPTIONS } from '../../handlers/src/run/run-options.ts'
import { checkRunOptions, resolveRunSettings } from '../../handlers/src/run/run-settings.ts'
import { resolveTransformSettings } from '../../handlers/src/transform/transform-options.ts'
import { TRANSFORM_OPTIONS } from '../../streams/src/state-options.ts'

function group(options) {
  resolveConsumerOptions(options)
  return resolveGroupOptions({ group: 'g', ...options })
}
function run(options) {
  checkRunOptions('runBatches', RUN_BATCHES_OPTIONS, options)
  return resolveRunSettings(options, group({ maxPollIntervalMs: 1000 }), true)
}
const retry = (options) => run({ retry: options })
const subscribe = (options) => checkOptions('subscribe', SUBSCRIBE_OPTIONS, options)
const transform = (options) => checkRunOptions('transform', TRANSFORM_OPTIONS, options)

describe.each([
  [
    'a consumer',
    resolveConsumerOptions,
    'minBytes maxWaitMs maxBytes partitionMaxBytes decompressedBytesMax isolationLevel rack offsetReset',
  ],
  ['a group', group, 'group sessionTimeoutMs heartbeatIntervalMs maxPollIntervalMs commitIntervalMs'],
  ['a subscription', subscribe, 'from commit unfinished'],
  ['a run', run, 'from batchSize batchWaitMs aheadMax timeoutMs drainMs'],
  ['a retry', retry, 'attempts backoffMs backoffMaxMs when'],
  ['a transform', transform, 'commitIntervalMs transactionTimeoutMs transactionalId'],
])('%s', (_, resolve, names) => {
  it.each(names.split(' '))('refuses a bad %s by name', (name) => {
    for (const value of [-1, 2 ** 31]) expect(() => resolve({ [name]: value })).toThrow(name)
  })
})

it.each([
  [{ prefetchBytes: 0 }, resolveConsumerOptions],
  [{ outputBytesMax: 0 }, transform],
  [{ groupInstanceId: '' }, group],
  [{ heartbeatIntervalMs: 45_000 }, group],
  [{ assignors: [] }, group],
  [{ assignors: ['best'] }, group],
  [{ groupProtocol: 'new' }, group],
  [{ serverAssignor: 'range' }, group],
  [{ serverAssignor: '', groupProtocol: 'consumer' }, group],
  [{ assignors: ['range'], groupProtocol: 'consumer' }, group],
  [{ sessionTimeoutMs: 10_000, groupProtocol: 'consumer' }, group],
  [{ heartbeatIntervalMs: 500, groupProtocol: 'consumer' }, group],
  [{ timeoutMs: 0 }, run],
  [{ autoCommit: false }, run],
  [{ delaysMs: Array.from({ length: 17 }, (_, index) => index + 1) }, retry],
])('%j is refused', (options, resolve) => expect(() => resolve(options)).toThrow(Object.keys(options)[0]))

it.each([
  [{ fromBeginning: false }, "runBatches has no option fromBeginning: did you mean from: 'earliest'?"],
  [{ retry: { backoff: 1 } }, 'retry has no option backoff: did you mean backoffMs?'],
  [{ rateLimit: { max: 1, per: 1 } }, 'rateLimit has no option per'],
  [{ breaker: { outageMaxMs: 1, failurs: 1 } }, 'breaker has no option failurs: did you mean failures?'],
  [{ onFailure: { deadLetter: 'a', retries: 1 } }, 'onFailure has no option retries'],
])('a run rejects the unknown option in %j', (options, problem) =>
  expect(() => run(options)).toThrow(problem),
)

it('a run takes values at their limits', () => {
  const limits = { batchSize: 5, aheadMax: 5, timeoutMs: 1000, drainMs: 0 }
  const delaysMs = Array.from({ length: 16 }, (_, index) => 366 * 86_400_000 - index)
  expect(run({ ...limits, retry: { backoffMaxMs: 0, delaysMs } })).toMatchObject({ ...limits, delaysMs })
})

it('the defaults are the documented ones', () => {
  expect(resolveConsumerOptions({})).toMatchObject({
    maxBytes: 2_031_616,
    partitionMaxBytes: 1_048_576,
    prefetchBytes: 8_388_608,
    decompressedBytesMax: 134_217_728,
    checkCrc: true,
  })
  expect(resolveTransformSettings({}).outputBytesMax).toBe(16_777_216)
  expect(run({ concurrency: 100 })).toMatchObject({ aheadMax: 50_000, drainMs: 800 })
})
