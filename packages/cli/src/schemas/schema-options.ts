/** Parsers and options that the `schema` commands share. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { collectValues } from '../options/options.ts'
import { parseSchemaVersion } from '../options/registry-options.ts'

export const SUBJECT_HELP = 'a subject, or a topic for the subject of its values'

/** Returns a parser that accepts one of `words`, ignoring case and treating `-` as `_`. */
export function keywordParser(words: readonly string[]): (text: string) => string {
  return (text) => {
    const word = text.toUpperCase().replaceAll('-', '_')
    if (words.includes(word)) return word
    throw new InvalidArgumentError(`Give one of ${words.join(', ')}.`)
  }
}

/** Rejects an empty name, so that an unset shell variable can't address the whole registry. */
export function parseNonEmptyName(text: string): string {
  if (text === '') throw new InvalidArgumentError('Give a name that is not empty.')
  return text
}

export function parseVersion(text: string): number | 'latest' {
  return text === 'latest' ? text : parseSchemaVersion(text)
}

export function validateVersionArg(text: string): string {
  return String(parseVersion(text))
}

export function addFileOptions(command: Command): Command {
  return command
    .option(
      '--type <type>',
      'avro, protobuf or json (default: from the file)',
      keywordParser(['AVRO', 'PROTOBUF', 'JSON']),
    )
    .option(
      '--import-path <dir>',
      'look for imports here, and not only beside the file; repeatable',
      collectValues,
    )
}

export function addProposalOptions(command: Command): Command {
  command
    .argument(
      '<file...>',
      '.avsc, .proto or .json files, or JavaScript or TypeScript modules that export topics (they are run)',
    )
    .addOption(
      new Option('--topic <name>', 'the same as --subject NAME-value')
        .argParser(parseNonEmptyName)
        .conflicts('subject'),
    )
    .option(
      '--subject <name>',
      "a schema file's subject (default: its name, if that ends in -value or -key)",
      parseNonEmptyName,
    )
    .option('--normalize', 'ignore differences in order that have no meaning')
    .option('--allow-misreads', 'only warn if values would be misread, as after string becomes decimal')
    .option('--force', "allow another version of a key's schema, which moves keys to other partitions")
  return addFileOptions(command)
}
