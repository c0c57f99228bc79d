/** Wine 10, mounted over the machine's older Wine, which supplies the other libraries. Each run has its own drive C. */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TEST_MS } from '../rig/time-limits.ts'
import { cached, DEBIAN_RELEASE, requireDebianPackages, unpackDebianPackages } from './downloads.ts'
import { type Command, inNamespaces } from './namespaces.ts'

export const WINE = '/usr/lib/wine/wine64'
const SERVER = '/usr/lib/wine/wineserver64'
const LIBRARIES = '/usr/lib/x86_64-linux-gnu/wine'
const PACKAGES = 'wine wine64 libwine libz-mingw-w64 libc6 libgcc-s1 liblzma5 libunwind8'.split(' ')
const ENV = {
  WINEDEBUG: '-all',
  // Keeps Wine from downloading Mono and Gecko, and from writing desktop menus.
  WINEDLLOVERRIDES: 'mscoree,mshtml,winemenubuilder.exe=',
  LC_ALL: 'C.UTF-8',
  // Debian's Wine 10 crashes if this is set.
  TMPDIR: undefined,
}

/** @param scratch an empty directory for all that the run changes */
export function prepareWine(scratch: string): { setup: Command[]; env: NodeJS.ProcessEnv } {
  requireDebianPackages('wine', 'wine64')
  const files = cached(`wine-${DEBIAN_RELEASE}`, unpackWine)
  const mounts: Command[] = [
    overlay('/usr', `lowerdir=${files}/usr:/usr`),
    ['mount', '--bind', join(files, LIBRARIES), LIBRARIES],
    // The socket of Wine's server goes here, instead of staying behind in /tmp.
    ['mount', '-t', 'tmpfs', 'tmpfs', '/run'],
    ['mkdir', '-p', '/run/user/0'],
  ]
  const template = cached(`wine-prefix-${DEBIAN_RELEASE}`, (directory, work) => {
    const [program, ...args] = inNamespaces([...mounts, [WINE, 'wineboot', '--init']], [SERVER, '--wait'])
    const env = { PATH: process.env['PATH'], ...ENV, WINEPREFIX: directory, HOME: work }
    execFileSync(program, args, { env, stdio: 'pipe', timeout: TEST_MS, killSignal: 'SIGKILL' })
  })
  const prefix = join(scratch, 'prefix')
  return {
    setup: [
      ...mounts,
      ['mkdir', prefix, `${prefix}.upper`, `${prefix}.work`],
      overlay(prefix, `lowerdir=${template},upperdir=${prefix}.upper,workdir=${prefix}.work,redirect_dir=on`),
    ],
    env: { ...ENV, WINEPREFIX: prefix },
  }
}

export function windowsPath(path: string): string {
  return `Z:${path.replaceAll('/', '\\')}`
}

function overlay(mountPoint: string, options: string): Command {
  return ['mount', '-t', 'overlay', 'overlay', '-o', options, mountPoint]
}

function unpackWine(directory: string, work: string): void {
  unpackDebianPackages(PACKAGES, directory, work)
  // The install script of libwine does the same: Wine loads a DLL from its own directory only with this signature.
  const zlib = readFileSync(join(directory, 'usr/x86_64-w64-mingw32/lib/zlib1.dll'))
  zlib.write('Wine builtin DLL'.padEnd(32, '\0'), 64)
  writeFileSync(join(directory, LIBRARIES, 'x86_64-windows/zlib1.dll'), zlib)
}
