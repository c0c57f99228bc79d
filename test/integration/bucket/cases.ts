/** The cases that run against each S3 server. They share the server, and each cluster has its own prefix. */
import { afterAll, beforeAll, vi } from 'vitest'
import { type S3Kind, type S3Server, startS3Server } from '../../rig/s3-server.ts'
import { faults } from './faults.ts'
import { lostDisks } from './lost-disks.ts'
import { sameRecords } from './same-records.ts'

export function testBucket(kind: S3Kind): void {
  let server: S3Server
  beforeAll(async () => {
    server = await startS3Server(kind)
    // Nodes and commands inherit these.
    for (const [name, value] of Object.entries(server.env)) vi.stubEnv(name, value)
    vi.stubEnv('AWS_SESSION_TOKEN', undefined)
  })
  afterAll(() => server.stop())

  sameRecords(() => server)
  faults(() => server)
  lostDisks(() => server)
}
