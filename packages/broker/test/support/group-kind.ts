/** The group coordinator's kind for a cluster without ACLs, configs or a memory limit. */
import { MetadataImage } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { groupKind } from '../../src/coordinator/group-kind.ts'
import { testConfig } from './config.ts'

export function testGroupKind(
  verify: Parameters<typeof groupKind>[1]['verify'],
): ReturnType<typeof groupKind> {
  return groupKind(testConfig('/data'), {
    entropy: { bytes: (count) => new Uint8Array(count) },
    permissions: { of: () => ({ allows: () => true, errorFor: () => ErrorCode.NONE }), cacheKey: () => null },
    verify,
    image: () => MetadataImage.empty('test-cluster'),
    shardFill: () => 0,
  })
}
