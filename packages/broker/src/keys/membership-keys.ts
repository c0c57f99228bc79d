/** Config keys for a broker's session with the active controller, and its requests to it. */
import { configArea, INT_MAX, intKey } from '@millrace/base'

const DAY_MS = 86_400_000

export const membershipArea = configArea(
  {
    'broker.heartbeat.interval.ms': intKey({
      default: 400,
      min: 10,
      max: DAY_MS,
      unit: 'ms',
      text: 'How often a broker tells the active controller that it is alive.',
    }),
    'broker.session.timeout.ms': intKey({
      default: 2000,
      min: 50,
      max: DAY_MS,
      unit: 'ms',
      text: 'A broker that sends no heartbeat for this long is fenced: it leads nothing, and clients no longer see it. A dead process is noticed sooner, because its connection closes.',
    }),
    'broker.fault.timeout.ms': intKey({
      default: 5000,
      min: 100,
      max: DAY_MS,
      unit: 'ms',
      text: "A broker is demoted, and other replicas take its leaderships, once its disk or a shard has hung or been far slower than the other brokers' for this long, or once it has stopped applying metadata for this long. If its followers report that they can't reach it, half of this time is enough. Set it on brokers and controllers. (ours)",
    }),
    'broker.slow.flush.ms': intKey({
      default: 250,
      min: 1,
      max: DAY_MS,
      unit: 'ms',
      text: "A disk counts as faulty only if its flushes take at least this long, and five times as long as the other brokers'. The value on the active controller applies. (ours)",
    }),
    'controlled.shutdown.timeout.ms': intKey({
      default: 5000,
      min: 0,
      max: INT_MAX,
      unit: 'ms',
      text: 'How long a stopping broker waits for the active controller to give its leaderships to others. (ours)',
    }),
    'request.timeout.ms': intKey({
      default: 30_000,
      min: 1,
      max: INT_MAX,
      unit: 'ms',
      text: 'Longest time that a broker waits for the response to a request that it forwards to the active controller. This limit applies even if the client asks for a longer timeout.',
    }),
    'controller.wait.timeout.ms': intKey({
      default: 5000,
      min: 0,
      max: INT_MAX,
      unit: 'ms',
      text: 'How long a request for the controller waits at a broker while no controller is active, as in an election, or a request for new partitions while no broker is live. After this time the broker returns NOT_CONTROLLER. (ours)',
    }),
    'controller.retry.backoff.ms': intKey({
      default: 20,
      min: 1,
      max: DAY_MS,
      unit: 'ms',
      text: 'Pause before a broker tries again to reach the active controller; doubles with each attempt. (ours)',
    }),
    'controller.retry.backoff.max.ms': intKey({
      default: 500,
      min: 1,
      max: DAY_MS,
      unit: 'ms',
      text: 'Longest pause between two attempts to reach the active controller. (ours)',
    }),
  },
  (values) => ({
    heartbeatIntervalMs: values['broker.heartbeat.interval.ms'],
    sessionTimeoutMs: values['broker.session.timeout.ms'],
    faultTimeoutMs: values['broker.fault.timeout.ms'],
    controlledShutdownTimeoutMs: values['controlled.shutdown.timeout.ms'],
    controllerRequestTimeoutMs: values['request.timeout.ms'],
    controllerWaitMs: values['controller.wait.timeout.ms'],
    controllerRetryBackoffMs: {
      first: values['controller.retry.backoff.ms'],
      max: values['controller.retry.backoff.max.ms'],
    },
  }),
)
