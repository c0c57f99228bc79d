/**
 * What security costs. Exits with 1 if a valid client gets an error, or if requests clearly take more CPU with
 * 10,000 ACLs than with one, or in this checkout than in the baseline.
 *
 *   node --conditions=source test/bench/security.ts [--only PART] [--rounds N] [--scale 1] [--against COMMIT]
 *
 *   tls           librdkafka over TLS, beside a warm Apache Kafka
 *   acls          a produce request with 10,000 ACLs, with one, and without an authorizer
 *   open          a broker without security, beside the one of `--against`
 *   half-open     10,000 logins that never finish
 *   certificates  the certificate changes under load
 *
 * `--against` defaults to the last release. `--scale` multiplies the sizes of the loads.
 */
import { cpus, loadavg } from 'node:os'
import { LAST_RELEASE } from '../rig/last-release.ts'
import { hashOf } from '../rig/installed-main.ts'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { requireLinux } from '../rig/system.ts'
import { changeCertificates } from './security/changing-certificates.ts'
import { floodWithLogins } from './security/login-flood.ts'
import { compareAcls, compareOpen } from './security/request-costs.ts'
import { compareTls } from './security/tls-rates.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    only: { type: 'string' },
    rounds: { type: 'string' },
    scale: { type: 'string', default: '1' },
    against: { type: 'string' },
  },
})

const scale = Number(flags.scale)
const rounds = (usual: number): number => Number(flags.rounds ?? usual)
const parts: Record<string, () => Promise<void>> = {
  tls: () => compareTls(rounds(5), scale),
  acls: () => compareAcls(rounds(5), scale),
  open: () => compareOpen(rounds(5), scale, hashOf(flags.against ?? LAST_RELEASE.commit).slice(0, 10)),
  'half-open': () => floodWithLogins(rounds(3), scale),
  certificates: () => changeCertificates(rounds(8)),
}

requireLinux()
if (!(scale > 0))
  refuseArguments(import.meta.filename, `--scale takes a number above 0, not '${flags.scale}'`)
if (flags.only !== undefined && !Object.hasOwn(parts, flags.only))
  refuseArguments(import.meta.filename, `--only takes one of ${Object.keys(parts).join(', ')}`)
for (const [name, measure] of Object.entries(parts)) {
  if (flags.only !== undefined && flags.only !== name) continue
  const startedMs = performance.now()
  console.log(`\n== ${name}: ${cpus().length} cores, load average ${loadavg()[0]!.toFixed(1)}`)
  await measure()
  console.log(`  (${((performance.now() - startedMs) / 1000).toFixed(0)} s)`)
}
