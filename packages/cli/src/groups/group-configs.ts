/** The configuration of a group. It can be set before the group exists. */
import type { Admin, ConfigEntry } from '@millrace/client'
import { table } from '../terminal/table.ts'

export async function groupConfigs(admin: Admin, group: string): Promise<ConfigEntry[]> {
  const [described] = await admin.describeConfigs([{ type: 'group', name: group }])
  return described!.configs.toSorted((one, other) => (one.name < other.name ? -1 : 1))
}

export function configTable(configs: readonly ConfigEntry[]): string {
  return table(
    [{ title: 'CONFIG' }, { title: 'VALUE' }, { title: 'FROM' }],
    configs.map(({ name, value, source }) => [name, value ?? '-', source]),
  )
}
