/** Writes docs/reference/errors.md from the tables of codes and the docstrings of the classes. */
import { GENERATED, table } from '../../docs/.tools/markdown.ts'
import { CLI_ERROR_CODES } from '../../packages/cli/src/program/cli-error-codes.ts'
import { CLIENT_ERROR_CODES } from '../../packages/client/src/error-codes.ts'
import { ErrorCode, errorInfo } from '../../packages/protocol/src/error-code.ts'
import { STARTUP_ERROR_CODES } from '../../packages/server/src/startup/startup-error-codes.ts'
import { sourcesOf } from './sources.ts'

const CLASS = /^\/\*\*((?:(?!\*\/).)*)\*\/\nexport class (\w+) extends MillraceError (.*?)^\}/gms
const API_PAGES = {
  client: 'common',
  'producer-client': 'producer',
  reader: 'consumer',
  handlers: 'consumer',
}

export function errorsPage(): string {
  const kafkas = Object.values(ErrorCode)
    .filter((code) => code !== ErrorCode.NONE)
    .map((code) => {
      const { name, retriable, text } = errorInfo(code)
      return [`\`${name}\``, code, retriable ? 'yes' : 'no', text]
    })
  return `# Errors

${GENERATED}

The clients throw a \`MillraceError\`, with a \`code\` and \`retriable\`. They retry a failed request themselves before they throw.
An aborted call rejects with its signal's reason. [\`@millrace/kafkajs\`](../build/kafkajs.md) throws the errors of kafkajs instead.

## Check codes at compile time

\`code\` is a \`string\`, so that a program can have codes of its own. To allow only the codes of the clients and of Kafka, add this to any
module of your program. The compiler can't check an error of type \`any\`, so narrow it with \`instanceof MillraceError\` first.

\`\`\`ts
declare global {
  interface MillraceChecks {
    errorCodes: true
  }
}
\`\`\`

Now \`code\` has the type \`MillraceErrorCode\`, and \`error.code === 'TIMEOUTT'\` doesn't compile. To check a single place instead, as a
library should, write \`error.code === ('TIMEOUT' satisfies MillraceErrorCode)\`.

## Classes

Each class extends \`MillraceError\`. Some codes also come with a plain \`MillraceError\`, so test \`code\` unless you need a class's fields.

${table(['class', 'code', 'meaning'], classRows())}

## Codes of the clients

${codeTable(CLIENT_ERROR_CODES)}

## Codes of Kafka

The message of a \`BrokerError\` has the broker's reason. A number that is not listed has a code such as \`ERROR_999\`.

${table(['code', '`errorCode`', 'retriable', 'meaning'], kafkas)}

## Codes of a node that does not start

\`startServer\` throws a \`StartupError\` with one of these codes, and often a \`hint\`. It is not a \`MillraceError\`.

${codeTable(STARTUP_ERROR_CODES)}

## Codes of the command line

With \`--output json\`, [a command](cli.md#exit-codes) reports one of the codes above, or one of these.

${codeTable(CLI_ERROR_CODES)}
`
}

function codeTable(codes: Readonly<Record<string, readonly string[]>>): string {
  return table(
    ['code', 'meaning', 'what to do'],
    Object.entries(codes).map(([code, texts]) => [`\`${code}\``, ...texts]),
  )
}

function classRows(): string[][] {
  return Object.entries(API_PAGES).flatMap(([folder, page]) =>
    sourcesOf(folder)
      .flatMap(({ text }) => [...text.matchAll(CLASS)])
      .map(([, comment, name, body]) => [
        `[\`${name}\`](api/${page}.md#${name!.toLowerCase()})`,
        [
          ...(body!.includes('cause.code') ? ["the first failure's"] : []),
          ...Object.keys(CLIENT_ERROR_CODES)
            .filter((code) => body!.includes(`'${code}'`))
            .map((code) => `\`${code}\``),
        ].join(', ') || "[Kafka's](#codes-of-kafka)",
        comment!.replaceAll(/^ \*/gm, ''),
      ]),
  )
}
