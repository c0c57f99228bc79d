/** Bugs of an outbox's relay. test/integration/outbox also plants the first two, against PostgreSQL. */
import type { Mutant } from './mutant.ts'

const CORE = 'packages/postgres/src/core/relay-core.ts'
const DRIVER = 'packages/postgres/src/relay/active-relay.ts'

export const outboxMutants: readonly Mutant[] = [
  {
    id: 'outbox-cursor',
    trap: 98,
    foundBy: 'outbox seed 1',
    title: 'A relay takes only rows whose number is above the last one that it has sent',
    edits: [
      {
        file: CORE,
        find: 'const [first] = rows',
        replace: 'rows = rows.filter(({ seq }) => seq > this.#checkpoint.lastSeq)\nconst [first] = rows',
      },
    ],
  },
  {
    id: 'outbox-checkpoint-unread',
    trap: 99,
    foundBy: 'outbox seed 3',
    title: "A relay starts without reading its predecessor's checkpoint",
    edits: [
      {
        file: CORE,
        find: 'return this.#onCheckpointRead(event.checkpoint)',
        replace: 'return this.#onCheckpointRead(null)',
      },
    ],
  },
  {
    id: 'outbox-unknown-commit-repeated',
    trap: 99,
    foundBy: 'outbox seed 7',
    title: 'After a failed transaction, a relay fences and goes on without reading the checkpoint',
    edits: [
      {
        file: CORE,
        find: "      case 'fenced':",
        replace:
          "      case 'fenced':\n if (this.#checkpoint.ids.length > 0) return { kind: 'read-rows', limit: this.#limit }",
      },
    ],
  },
  {
    id: 'outbox-relays-unfenced',
    trap: 99,
    foundBy: 'outbox seed 10',
    title: 'Each relay has its own transactional id, and trusts the election',
    edits: [
      {
        file: DRIVER,
        find: 'transactionalId: topic.name',
        replace: 'transactionalId: topic.name + clientOptions.env.rng.u32()',
      },
    ],
  },
  {
    id: 'outbox-first-row-blamed',
    trap: 0,
    foundBy: 'outbox seed 1',
    title: 'The first row of a rejected batch becomes a dead letter',
    edits: [{ file: CORE, find: 'if (effect.rows.length > 1) return recover', replace: '' }],
  },
]
