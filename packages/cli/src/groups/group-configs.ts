/** The configuration of a group. It can be set before the group exists. */
import {
  type Admin,
  BrokerError,
  type CallOptions,
  type Cluster,
  type ConfigEntry,
  MillraceError,
} from '@millrace/client'
import { formatTable } from '../terminal/table.ts'
import { CliError } from '../program/cli-error.ts'

const GROUP_RESOURCE_TYPE = 32
const TOO_OLD_HINT = 'These brokers are too old to configure groups. Apache Kafka needs version 4.0.'

export async function describeGroupConfigs(admin: Admin, group: string): Promise<ConfigEntry[]> {
  const [described] = await admin
    .describeConfigs([{ type: 'group', name: group }])
    .catch((error: unknown) => {
      // INVALID_REQUEST means that the broker is too old, unless the group name is empty, which gets the same code.
      if (!(error instanceof BrokerError) || error.code !== 'INVALID_REQUEST' || group === '') throw error
      throw new CliError(error.code, error.message, TOO_OLD_HINT)
    })
  return described!.configs.toSorted((one, other) => (one.name < other.name ? -1 : 1))
}

/** The groups that exist, and those that only have configs, if the brokers tell this client of them. */
export async function listConfigurableGroups(
  admin: Admin,
  cluster: Cluster,
  options: CallOptions = {},
): Promise<string[]> {
  const request = { resourceTypes: [GROUP_RESOURCE_TYPE] }
  const { configResources } = await cluster
    .retrying('list the groups with configs', cluster.scope(options), (signal) =>
      cluster.requestAny('ListConfigResources', request, { signal }),
    )
    .catch((error: unknown) => {
      // Apache Kafka has this listing from 4.1 on.
      if (error instanceof MillraceError && error.code === 'UNSUPPORTED_VERSION')
        return { configResources: [] }
      throw error
    })
  const configured = configResources.filter(({ resourceType }) => resourceType === GROUP_RESOURCE_TYPE)
  const existing = (await admin.listGroups(options)).map(({ group }) => group)
  return [...new Set([...existing, ...configured.map(({ resourceName }) => resourceName)])]
}

export function formatConfigTable(configs: readonly ConfigEntry[]): string {
  return formatTable(
    [{ title: 'CONFIG' }, { title: 'VALUE' }, { title: 'FROM' }],
    configs.map(({ name, value, source }) => [name, value ?? '-', source]),
  )
}
