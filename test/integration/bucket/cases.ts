/** Runs cases against an S3 server. They share the server, and each cluster has its own prefix. */
import { afterAll, beforeAll, vi } from 'vitest'
import { type S3Kind, type S3Server, startS3Server } from '../../rig/s3-server.ts'

export function testBucket(kind: S3Kind, ...cases: readonly ((server: () => S3Server) => void)[]): void {
  let server: S3Server
  beforeAll(async () => {
    server = await startS3Server(kind)
    // Nodes and commands inherit these.
    for (const [name, value] of Object.entries(server.env)) vi.stubEnv(name, value)
    vi.stubEnv('AWS_SESSION_TOKEN', undefined)
  })
  afterAll(() => server.stop())

  for (const declare of cases) declare(() => server)
}
