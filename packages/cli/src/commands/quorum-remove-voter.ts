import type { QuorumDescription, QuorumReplica } from '@millrace/client'
import { idList } from '@millrace/operations/phrases'
import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { addConnectionOptions, type ConnectionOptions, integerParser } from '../options/options.ts'
import { voterIds } from '../cluster/quorum-text.ts'

interface Options extends ConnectionOptions {
  readonly directoryId?: string
}

/** A controller that fetched within this time is running: controllers fetch several times a second. */
const RECENT_FETCH_MS = 2000

export default defineCommand<Options>({
  examples: ['millrace quorum remove-voter 103'],

  configure(command) {
    command
      .argument('<id>', 'id of the controller', (text) => String(integerParser(0, 0x7fffffff)(text)))
      .option('--directory-id <id>', 'only if it votes with this data directory')
      .addHelpText(
        'after',
        '\nThe controller asks for its vote again at its next start. The removal is rejected if too few other voters run.',
      )
    addConnectionOptions(command)
  },

  async run({ args: [text = ''], options, output }) {
    const { withAdmin } = await import('../connection/client-session.ts')
    const { voter, voters } = await withAdmin(options, async (admin) => {
      const description = await admin.describeQuorum()
      const found = findRemovableVoter(description, Number(text), options.directoryId)
      await admin.removeVoter(found)
      return { voter: found, voters: voterIds(description).filter((id) => id !== found.id) }
    })
    if ((voter.lastFetchAgeMs ?? Infinity) < RECENT_FETCH_MS) output.info(formatRejoinWarning(voter.id))
    const { id, directoryId } = voter
    output.printResult({ id, directoryId, voters }, () =>
      [`controller ${id} has no vote any more`, `voters: ${idList(voters)}`].join('\n'),
    )
  },
})

/** A controller joins the voters automatically when it starts (KIP-1186). */
function formatRejoinWarning(id: number): string {
  return `controller ${id} seems to run: unless it has controller.quorum.auto.join.enable=false, it asks for its vote again at its next start. Stop it permanently.`
}

/** @throws CliError if the controller is not a voter, or is the last one */
export function findRemovableVoter(
  { voters }: QuorumDescription,
  id: number,
  directoryId: string | undefined,
): QuorumReplica {
  const ids = voters.map((voter) => voter.id)
  const found = voters.find((voter) => voter.id === id)
  if (found === undefined) {
    throw new CliError('VOTER_NOT_FOUND', `controller ${id} has no vote`, `Voters: ${idList(ids)}.`)
  }
  if (directoryId !== undefined && found.directoryId !== directoryId) {
    throw new CliError(
      'VOTER_NOT_FOUND',
      `controller ${id} votes with another data directory: ${found.directoryId}`,
      null,
    )
  }
  if (voters.length === 1) {
    throw new CliError(
      'LAST_VOTER',
      `controller ${id} is the only one that votes`,
      'Give another controller a vote first: `millrace quorum add-voter ID`.',
    )
  }
  return found
}
