/** The docstrings of the clients' options, and so docs/reference/client-options.md, state the true defaults. */
import { expect, it } from 'vitest'
import { resolveClientOptions } from '../../packages/client/src/client-options.ts'
import { resolveConsumerOptions } from '../../packages/reader/src/consumer-options.ts'
import { resolveGroupOptions } from '../../packages/reader/src/group/group-options.ts'
import { resolveRunSettings } from '../../packages/handlers/src/run/run-settings.ts'
import { resolveStateSettings } from '../../packages/streams/src/task/state-plan.ts'
import { resolveTimeSettings } from '../../packages/streams/src/time/time-settings.ts'
import { GRACE_OPTION } from '../../packages/streams/src/steps/option-checks.ts'
import { WindowStep } from '../../packages/streams/src/steps/window-step.ts'
import { resolveTransformSettings } from '../../packages/handlers/src/transform/transform-options.ts'
import { resolveProducerOptions } from '../../packages/producer-client/src/producer-options.ts'
import { declaredOptions } from './option-tables.ts'

it('a number that a comment calls the default is the default', () => {
  const given = { bootstrap: '127.0.0.1:9092', group: 'billing' }
  const stated = declaredOptions().flatMap(({ name, text }) => {
    const digits = /Default (\d[\d,]*)/.exec(text)?.[1]
    return digits === undefined ? [] : [[name, Number(digits.replaceAll(',', ''))] as const]
  })
  expect(stated.length).toBeGreaterThan(25)
  const group = resolveGroupOptions(given)!
  const run = resolveRunSettings({}, group, false)
  const { batchSize, batchWaitMs } = resolveRunSettings({}, group, true)
  const { throttle } = resolveRunSettings({ breaker: { outageMaxMs: 7_200_000 } }, group, false)
  const defaults = {
    ...run,
    ...throttle,
    ...throttle!.breaker,
    batchSize,
    batchWaitMs,
    backoffMs: run.backoff.initialMs,
    backoffMaxMs: run.backoff.maxMs,
    ...resolveClientOptions(given),
    ...resolveProducerOptions(given),
    ...resolveConsumerOptions(given),
    ...group,
    ...resolveStateSettings({}),
    ...resolveTimeSettings({}),
    graceMs: GRACE_OPTION.default,
    // A step that emits updates adds the allowed lateness to its grace period.
    allowedLatenessMs: new WindowStep('', {
      window: { sizeMs: 1, graceMs: 0 },
      emit: 'updates',
      initial: () => 0,
      add: () => 0,
    }).graceMs,
  }
  // A transform has its own defaults for some options of the clients.
  const actual = [defaults, resolveTransformSettings({})].flatMap((each) => Object.entries(each))
  expect(actual).toEqual(expect.arrayContaining(stated))
})
