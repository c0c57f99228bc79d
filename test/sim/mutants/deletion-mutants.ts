/** Bugs that let one wrong clock or file delete data. */
import type { Mutant } from './mutant.ts'

export const deletionMutants: readonly Mutant[] = [
  {
    id: 'retention-on-machine-clock',
    trap: 37,
    foundBy: 'scenario clock-jumps-without-controller',
    title: "Retention goes by the leader's own clock",
    edits: [
      {
        file: 'packages/partition/src/partition.ts',
        find: 'expiryMs(this.#dependencies.clock)',
        replace: 'this.#dependencies.clock.machineMs!()',
      },
    ],
  },
  {
    id: 'timestamps-from-machine-clock',
    trap: 37,
    foundBy: 'scenario clock-wrong-of-four',
    title: 'A leader dates records by its own clock',
    edits: [
      {
        file: 'packages/broker/src/clock/cluster-clock.ts',
        find: 'readWallMs(time().latestOffsetMs, Math.max)',
        replace: 'machine.wallMs()',
      },
    ],
  },
  {
    id: 'tie-dates-by-earlier-clock',
    trap: 37,
    foundBy: 'scenario clock-wrong-of-two',
    title: 'If two clocks differ, records get the earlier time',
    edits: [
      { file: 'packages/broker/src/clock/time-estimate.ts', find: ': notPassedMs,', replace: ': reachedMs,' },
    ],
  },
  {
    id: 'tie-expires-by-later-clock',
    trap: 37,
    foundBy: 'scenario clock-undecided',
    title: 'If two clocks differ, offsets expire by the later time',
    edits: [
      {
        file: 'packages/coordinator/src/offsets/offset-expiry.ts',
        find: 'const { wallMs, settledMs = wallMs, monoMs } = turn.now',
        replace: 'const { wallMs: settledMs, monoMs } = turn.now',
      },
    ],
  },
  {
    id: 'controller-sets-all-clocks',
    trap: 37,
    foundBy: 'scenario clock-wrong-of-three',
    title: 'The active controller lists its own time for every node',
    edits: [
      {
        file: 'packages/server/src/controller/node-clocks.ts',
        find: 'clocks.set(id, wallMs)',
        replace: 'clocks.set(id, this.#clock.wallMs())',
      },
    ],
  },
  {
    id: 'restart-confirms-jump',
    trap: 37,
    foundBy: 'scenario clock-of-single-node',
    title: 'A single node trusts its clock after a restart',
    edits: [
      {
        file: 'packages/broker/src/clock/clock-monitor.ts',
        find: 'this.#checkpoint.read()',
        replace: 'null',
      },
    ],
  },
  {
    id: 'restart-prolongs-doubt',
    trap: 37,
    foundBy: 'scenario clock-of-single-node',
    title: 'A single node that restarts often never accepts a jump',
    edits: [
      {
        file: 'packages/broker/src/clock/clock-monitor.ts',
        find: 'monoMs - jump.lastedMs',
        replace: 'monoMs',
      },
    ],
  },
  {
    id: 'checkpoint-unverified',
    trap: 32,
    foundBy: 'scenario log-start-corrupt',
    title: "A checkpoint's checksum is not compared",
    edits: [
      {
        file: 'packages/storage/src/files/mirrored-checkpoint.ts',
        find: 'bytes.equals(formatMirroredCheckpoint(entries, format, sequence))',
        replace: 'bytes.length > 0',
      },
    ],
  },
  {
    id: 'stale-checkpoint-wins',
    trap: 32,
    foundBy: 'scenario log-start-stale',
    title: 'An intact checkpoint wins over a newer copy',
    edits: [
      {
        file: 'packages/storage/src/files/mirrored-checkpoint.ts',
        find: 'original.sequence >= copy.sequence',
        replace: 'original.isVerified',
      },
    ],
  },
]
