/** Describes a group as Millrace's consumers see it: it exists for as long as it has expired offsets. */
import { type Admin, type GroupDescription, MillraceError } from '@millrace/client'

/** @throws BrokerError GROUP_ID_NOT_FOUND */
export async function describeGroup(admin: Admin, group: string): Promise<GroupDescription> {
  try {
    return (await admin.describeGroups([group]))[0]!
  } catch (error) {
    if (!(error instanceof MillraceError) || error.code !== 'GROUP_ID_NOT_FOUND') throw error
    const offsets = await admin.listGroupOffsets(group, { type: 'classic', includeExpired: true })
    if (!offsets.some(({ isExpired }) => isExpired)) throw error
    return {
      group,
      type: 'classic',
      state: 'Expired',
      protocolType: '',
      assignor: '',
      members: [],
      waitingFor: null,
    }
  }
}
