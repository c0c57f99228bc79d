/** Rewording a message must not change what the code does. Errors and problems carry a code or a kind for that. */
import { expect, it } from 'vitest'
import { codeOf, packages, sourcesOf } from './sources.ts'

const TEXT = String.raw`(?:[mM]essage|[pP]roblem|[rR]eason|messageOf\(\w+\))`
const PARSES = new RegExp(
  String.raw`${TEXT}[?!]?\.(?:includes|startsWith|endsWith|indexOf|match|search)\(|/\w*\.(?:test|exec)\([^)\n]*${TEXT}\b`,
)

/** The files that read a message, and whose message it is. */
const READERS = new Map([
  ['packages/protocol/src/error-cause.ts', "Kafka's protocol"],
  ['packages/base/src/env.ts', "Node's errno name, which a copy between threads keeps only in the message"],
  ['packages/base/src/node/tls-errors.ts', 'Deno'],
  ['packages/credentials/src/node/tls-credentials.ts', 'OpenSSL'],
  ['packages/cli/src/program/usage-hint.ts', 'the argument parser'],
  ['packages/dashboard/src/page/dialog.ts', 'any, but only to end it with a full stop'],
  [
    'packages/backup/src/core/stale-partitions.ts',
    'a stored reason, but only to join it and a name into a sentence',
  ],
])

it("no code decides by the wording of a message, except by that of other people's", () => {
  const parsers = packages
    .flatMap(({ folder }) => sourcesOf(folder))
    .filter((source) => PARSES.test(codeOf(source)))
  expect(parsers.map(({ path }) => path).sort()).toEqual([...READERS.keys()].sort())
})
