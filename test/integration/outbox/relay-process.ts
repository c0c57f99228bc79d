/** A relay as a process. Its parent can make it kill or freeze itself between two steps of a batch. */
import pg from 'pg'
import { Outbox } from '@millrace/postgres'

export interface Trap {
  /** `read`: it has rows, and is about to send them. `sent`: it has sent them, and is about to delete them. */
  readonly after: 'read' | 'sent'
  readonly signal: 'SIGKILL' | 'SIGSTOP'
}

const [bootstrap, connectionString] = process.argv.slice(2)
const pool = new pg.Pool({ connectionString })
let trap: Trap | null = null
let hasRows = false

function maybeSpring(after: Trap['after']): void {
  if (!hasRows || trap?.after !== after) return
  const { signal } = trap
  trap = null
  process.send!('sprung')
  process.kill(process.pid, signal)
}

pool.on('error', () => {})
pool.on('connect', (client) => {
  const query = client.query.bind(client)
  client.query = async (text, values) => {
    if (text.includes('deleted AS')) maybeSpring('sent')
    const result = await query(text, values)
    if (text.includes('WHERE NOT')) return result
    hasRows = text.includes('ORDER BY') && result.rows.length > 0
    maybeSpring('read')
    return result
  }
})
process.on('message', (given: Trap | 'disarm') => (trap = given === 'disarm' ? null : given))
process.on('disconnect', () => process.exit())

await new Outbox({ name: 'ledger' }).relay({
  bootstrap: bootstrap!,
  pool,
  sessionTimeoutMs: 4000,
  requestTimeoutMs: 5000,
  pollIntervalMs: 50,
  // A backlog of 100 rows makes it read ahead. The rows that a planted bug skips stay in the table, and must not fill a batch.
  batchSize: process.env['SIM_MUTANT'] === undefined ? 100 : 20_000,
}).done
