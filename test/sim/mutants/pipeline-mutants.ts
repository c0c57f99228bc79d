/** Bugs of event time, order and deploys in pipelines and chains of runs. The seeds of `pipelines/` find them. */
import type { Mutant } from './mutant.ts'

export const pipelineMutants: readonly Mutant[] = [
  {
    id: 'writer-watermark-before-records',
    trap: 0,
    foundBy: 'pipelines seed 3529',
    title: "A writer's committed watermark takes effect before the records of that commit are read",
    edits: [
      {
        file: 'packages/streams/src/core/writer-clock.ts',
        find: ' && this.#pending[0]!.endOffset <= offset',
        replace: '',
      },
    ],
  },
  {
    id: 'idle-timeout-for-writer',
    trap: 0,
    foundBy: 'pipelines seed 3784',
    title: 'The wall clock advances the watermark of a topic whose writer is down',
    edits: [
      {
        file: 'packages/streams/src/core/input-clock.ts',
        find: '    producers.onTick(monoMs)\n',
        replace:
          '    producers.onTick(monoMs)\n    if (idleUntilMs !== null && wallMs !== null)\n      for (const writer of this.writers) writer.watermarkMs = wallMs - IDLE_MS_DEFAULT\n',
      },
    ],
  },
  {
    id: 'fastest-writer-counts',
    trap: 0,
    foundBy: 'pipelines seed 3784',
    title: 'A topic with two writers has the watermark of the faster one',
    edits: [
      {
        file: 'packages/streams/src/core/input-clock.ts',
        find: 'writer.watermarkMs < slowest.watermarkMs',
        replace: 'writer.watermarkMs > slowest.watermarkMs',
      },
    ],
  },
  {
    id: 'first-partition-counts',
    trap: 0,
    foundBy: 'pipelines seed 34317',
    title: "A writer's watermark is that of its first partition",
    edits: [
      {
        file: 'packages/streams/src/core/group-watermark.ts',
        find: 'partition < count &&',
        replace: 'partition < 1 &&',
      },
    ],
  },
  {
    id: 'time-header-ignored',
    trap: 0,
    foundBy: 'pipelines seed 3529',
    title: "A run takes the write time of another run's output for its event time",
    edits: [
      {
        file: 'packages/streams/src/time/timed-input.ts',
        find: 'header.timeMs, TIME_HEADER)',
        replace: 'message.timestamp, TIME_HEADER)',
      },
    ],
  },
  {
    id: 'fast-clock-trusted',
    trap: 0,
    foundBy: 'pipelines seed 44173',
    title: 'A record from a fast clock advances the watermark',
    edits: [
      {
        file: 'packages/streams/src/time/timed-input.ts',
        find: 'job.trust = this.#judge(job)',
        replace: "job.trust = 'trusted'",
      },
    ],
  },
  {
    id: 'worker-clock-trusted',
    trap: 0,
    foundBy: 'pipelines seed 323308',
    title: "Idle partitions follow the worker's clock, although the broker's disagrees",
    edits: [
      {
        file: 'packages/streams/src/core/reference-clock.ts',
        find: 'if (this.#brokerOffsetMs === undefined) return null',
        replace: 'return this.#brokerOffsetMs === undefined ? null : this.workerMs',
      },
    ],
  },
  {
    id: 'late-record-dropped',
    trap: 0,
    foundBy: 'pipelines seed 3784',
    title: 'A late record is not written to the late topic',
    edits: [
      {
        file: 'packages/streams/src/task/step-attempt.ts',
        find: 'if (lateTopic === null)',
        replace: "if (lateTopic === null || reason === 'late')",
      },
    ],
  },
  {
    id: 'closed-windows-forgotten',
    trap: 0,
    foundBy: 'pipelines seed 34317',
    title: 'After a restart, a delayed record reopens a window that the idle timeout has closed',
    edits: [
      {
        file: 'packages/streams/src/core/checkpoint.ts',
        find: '(floors.get(name) ?? -Infinity)',
        replace: '-Infinity',
      },
    ],
  },
  {
    id: 'latest-row-joined',
    trap: 0,
    foundBy: 'pipelines seed 3529',
    title: "A table join uses the latest row, instead of the one at the record's time",
    edits: [
      {
        file: 'packages/streams/src/steps/table-join-step.ts',
        find: 'rows.at(record.time)',
        replace: 'rows.at(Infinity)',
      },
    ],
  },
  {
    id: 'open-windows-hold-nothing',
    trap: 0,
    foundBy: 'pipelines seed 34317',
    title:
      "A run commits its input's watermark for its output, although results before that time are still to come",
    edits: [
      {
        file: 'packages/streams/src/task/stream-task.ts',
        find: 'Math.min(watermarkMs, dueMs - 1) - this.stage.lagMs',
        replace: 'watermarkMs',
      },
    ],
  },
  {
    id: 'retry-holds-nothing',
    trap: 0,
    foundBy: 'pipelines seed 3529',
    title: "A record that waits in a retry topic does not hold back the output's watermark",
    edits: [
      {
        file: 'packages/streams/src/task/stateless-sink.ts',
        find: '{ outputMs: inputMs,',
        replace: '{ outputMs: this.#input.options.fedBy ? 2 ** 42 : inputMs,',
      },
    ],
  },
  {
    id: 'inner-join-holds-watermark',
    trap: 0,
    foundBy: 'pipelines seed 4835',
    title: 'An inner join delays later steps by withinMs',
    edits: [
      {
        file: 'packages/streams/src/steps/join-step.ts',
        find: "kind === 'left' ? withinMs : 0",
        replace: 'withinMs',
      },
    ],
  },
  {
    id: 'updates-sorted-by-id',
    trap: 0,
    foundBy: 'pipelines seed 50868',
    title: 'A sort orders the updates that have the same time by their ids',
    edits: [
      {
        file: 'packages/streams/src/steps/sort-step.ts',
        find: 'series === null ? record.path : ',
        replace: 'true ? record.path : ',
      },
    ],
  },
  {
    id: 'removed-buffer-discarded',
    trap: 0,
    foundBy: 'pipelines seed 15656',
    title: 'The buffered records of a removed step are deleted',
    edits: [
      {
        file: 'packages/streams/src/steps/removed-steps.ts',
        find: 'if (bufferOf === null) return',
        replace: 'if (true) return',
      },
    ],
  },
]
