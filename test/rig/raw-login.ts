/** Logs a raw connection in with SCRAM-SHA-256. */
import { randomUUID } from 'node:crypto'
import { scram } from '../../packages/credentials/src/index.ts'
import type { RawConnection } from './raw-connection.ts'

export async function logIn(connection: RawConnection, name: string, password: string): Promise<void> {
  await connection.request('SaslHandshake', 1, { mechanism: 'SCRAM-SHA-256' })
  await scram({ hash: 'sha256', name, password }, randomUUID(), async (message) => {
    const answer = await connection.request('SaslAuthenticate', 2, { authBytes: Buffer.from(message) })
    if (answer.errorCode !== 0) throw new Error(`${name} can't log in: ${answer.errorMessage}`)
    return answer.authBytes.toString()
  })
}
