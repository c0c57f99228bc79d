/** Config keys of the scrubber, which runs on brokers and controllers. */
import { booleanKey, configArea, INT_MAX, longKey } from '@millrace/base'

export const scrubArea = configArea(
  {
    'log.scrub.enable': booleanKey({
      default: true,
      text: 'Whether this node checks its logs for corruption in the background. `millrace scrub start` works either way (ours).',
    }),
    'log.scrub.bytes.per.second': longKey({
      default: 4 * 2 ** 20,
      min: 1024,
      unit: 'bytes',
      text: 'How fast the scrubber reads, for all logs of this node together. The default covers about 340 GiB a day (ours).',
    }),
    'log.scrub.interval.ms': longKey({
      default: 86_400_000,
      min: 1,
      max: INT_MAX,
      unit: 'ms',
      text: 'Pause between two passes of the scrubber. The first pass begins a minute after the node starts, or after this time if it is shorter (ours).',
    }),
  },
  (values) => ({
    isEnabled: values['log.scrub.enable'],
    bytesPerSecond: values['log.scrub.bytes.per.second'],
    intervalMs: values['log.scrub.interval.ms'],
  }),
)
