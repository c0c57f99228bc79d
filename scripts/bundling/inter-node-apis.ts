/**
 * Leaves the APIs that only brokers and controllers call out of the clients' code and types. The bundler can't do that by
 * itself, because requests look their API up by name, in one table.
 */
import type { Plugin } from 'rolldown'

const INTER_NODE_APIS = [
  'AllocateProducerIds',
  'AlterPartition',
  'AlterRemoteState',
  'BeginQuorumEpoch',
  'BrokerHeartbeat',
  'BrokerRegistration',
  'CutBackup',
  'DescribeSharePartitions',
  'EndQuorumEpoch',
  'Envelope',
  'FetchSnapshot',
  'ReadReplica',
  'ReadShareState',
  'RestorePartitions',
  'UpdateRaftVoter',
  'Vote',
  'WriteShareState',
]
const NAME = `(?:${INTER_NODE_APIS.join('|')})`
/** An entry of the table as the compiler writes it: one line of JavaScript, or a type of many lines. */
const ENTRY = new RegExp(`^ {4}(?:${NAME}: \\w+,|readonly ${NAME}: [^]*?^ {4}\\S.*;)$`, 'gm')

export const withoutInterNodeApis: Plugin = {
  name: 'without-inter-node-apis',
  transform: {
    order: 'pre',
    filter: { id: /\/protocol\/dist\/api-list\.(js|d\.ts)$/ },
    handler(code, id) {
      if (code.match(ENTRY)?.length !== INTER_NODE_APIS.length)
        throw new Error(`${id} does not list each of ${INTER_NODE_APIS.join(', ')}`)
      return code.replaceAll(ENTRY, '')
    },
  },
  renderChunk(code, { facadeModuleId }) {
    const used = new RegExp(`["']${NAME}["']`).exec(code)
    if (used !== null) throw new Error(`${facadeModuleId} uses ${used[0]}, which is in INTER_NODE_APIS`)
  },
}
