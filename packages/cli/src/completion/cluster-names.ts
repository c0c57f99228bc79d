/** Fetches the names of topics or groups for completion, from the cluster that the unfinished command would use. */
import { Admin, MillraceError } from '@millrace/client'
import { Command, CommanderError } from 'commander'
import { clientOptions } from '../connection/client-session.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { CliError } from '../program/cli-error.ts'
import { addShortFlags } from '../program/short-flags.ts'

/** The shell is blocked meanwhile. This is enough for TLS and authentication with a cluster in another region. */
const TIMEOUT_MS = 2000
/** The limit while no broker responds at all. */
const NO_BROKER_TIMEOUT_MS = 500

/**
 * @param words the command's words, without synonyms
 * @returns nothing if the settings are wrong, or the cluster does not respond
 */
export async function fetchClusterNames(
  kind: 'topic' | 'group',
  words: readonly string[],
): Promise<string[]> {
  try {
    const options = await parseConnectionOptions(words)
    await using admin = new Admin({
      ...clientOptions({ ...options, timeout: TIMEOUT_MS }),
      noBrokerTimeoutMs: NO_BROKER_TIMEOUT_MS,
    })
    if (kind === 'group') return (await admin.listGroups({ includeExpired: true })).map(({ group }) => group)
    return (await admin.listTopics()).flatMap(({ name, isInternal }) => (isInternal ? [] : name))
  } catch (error) {
    // A message would garble the line that is being edited. The command itself reports the problem when it runs.
    if (error instanceof MillraceError || error instanceof CliError || error instanceof CommanderError)
      return []
    throw error
  }
}

/** Parses only the connection flags, because the rest of the line may be incomplete. */
async function parseConnectionOptions(words: readonly string[]): Promise<ConnectionOptions> {
  const parser = addConnectionOptions(new Command())
    .helpOption(false)
    .allowUnknownOption()
    .allowExcessArguments()
    .exitOverride()
    .configureOutput({ outputError: () => {} })
    .action(() => {})
  addShortFlags(parser)
  await parser.parseAsync(words, { from: 'user' })
  return parser.opts<ConnectionOptions>()
}
