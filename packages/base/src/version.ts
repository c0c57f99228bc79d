/** The number of this release, and how clients report it to brokers. */
import type { ClientEnv } from './env.ts'

/** test/tidy/version.test.ts checks that the manifests, the chart and the docs have the same number. */
export const VERSION: string = '0.7.0'

/**
 * The version reported in simulations. It never changes: the simulator splits messages at random bytes, so a version of another
 * length would make the same seed replay differently.
 */
const SIMULATED_VERSION = '1'

/** The fields of an ApiVersions request (KIP-511). */
export function clientSoftware(
  name: string,
  env: Pick<ClientEnv, 'softwareVersion'>,
): { readonly clientSoftwareName: string; readonly clientSoftwareVersion: string } {
  return { clientSoftwareName: name, clientSoftwareVersion: env.softwareVersion ?? SIMULATED_VERSION }
}
