/**
 * Makes the tarballs that npm would publish. Prints their paths to stdout, and how to install them to stderr.
 *
 *   pnpm tarballs [FOLDER]    default: .pack. Millrace's earlier tarballs in it are deleted
 *
 * `pnpm release` adds --for-registry and --repository URL, which complete the manifests for a registry.
 */
import { spawnSync, type SpawnSyncOptions } from 'node:child_process'
import { copyFileSync, globSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import workspace from '../package.json' with { type: 'json' }
import { refuseArguments, scriptArguments } from '../test/rig/script-arguments.ts'
import { manifestOf } from './bundling/packages.ts'
import { registryManifest } from './bundling/registry-manifest.ts'

/** The packages that applications install, by directory. */
const FOR_APPLICATIONS = {
  cli: 'all clients, embedded servers and the command line',
  'producer-client': 'only the producer',
  'consumer-client': 'only the consumer',
  schemas: 'Avro, Protobuf and JSON Schema for those two clients',
  feed: 'a live feed of a topic for browsers',
  webhook: 'signed delivery to a URL, for the consumer',
  postgres: 'a transactional outbox for PostgreSQL',
  kafkajs: 'a replacement for kafkajs',
  nestjs: 'a NestJS transport',
  testkit: 'clusters for tests',
}

const { values, positionals } = scriptArguments(import.meta.filename, {
  options: { 'for-registry': { type: 'boolean', default: false }, repository: { type: 'string' } },
  allowPositionals: true,
})
if (values.repository !== undefined && !values['for-registry'])
  refuseArguments(import.meta.filename, '--repository needs --for-registry')
if (positionals.length > 1) refuseArguments(import.meta.filename, 'give at most one FOLDER')

const root = join(import.meta.dirname, '..')
const stage = join(root, '.cache/pack')
/** pnpm runs a script in the repository's root, wherever it was called. */
const calledIn = process.env['npm_lifecycle_event'] === 'tarballs' ? process.env['INIT_CWD'] : undefined
const destination = resolve(calledIn ?? '.', positionals[0] ?? '.pack')

/** Keeps stdout for the paths. Ends the script if the command fails. */
function run(command: string, args: readonly string[], options: SpawnSyncOptions = {}): void {
  const { status, error, stdout } = spawnSync(command, args, {
    cwd: root,
    stdio: ['ignore', 'pipe', 'inherit'],
    maxBuffer: Infinity,
    ...options,
  })
  if (status === 0) return
  console.error(`${String(error ?? stdout)}\nPacking failed at: ${[command, ...args].join(' ')}`)
  process.exit(status ?? 1)
}

function installAdvice([directory, contents]: [string, string]): string {
  const { name, version } = manifestOf(join(stage, 'packages', directory))
  const tarball = join(destination, `${name.replace('@', '').replace('/', '-')}-${version}.tgz`)
  const alias = directory === 'kafkajs' ? 'kafkajs@file:' : ''
  return `  ${name}: ${contents}\n    npm install "${alias}${tarball}"`
}

function completeManifests(): void {
  for (const name of readdirSync(join(stage, 'packages'))) {
    const directory = `packages/${name}`
    const origin = { release: workspace.version, directory, repository: values.repository }
    const manifest = registryManifest(manifestOf(join(stage, directory)), origin)
    writeFileSync(join(stage, directory, 'package.json'), JSON.stringify(manifest, null, 2))
  }
}

mkdirSync(destination, { recursive: true })
for (const file of globSync('millrace-*.tgz', { cwd: destination })) rmSync(join(destination, file))
rmSync(stage, { recursive: true, force: true })

console.error('Compiling')
run(process.execPath, ['node_modules/typescript/bin/tsc', '-b', '--checkers', '1'])
console.error('Bundling')
run(process.execPath, ['scripts/stage.ts', stage])
console.error('Packing')
if (values['for-registry']) completeManifests()
writeFileSync(join(stage, 'package.json'), '{ "private": true }')
for (const file of ['pnpm-workspace.yaml', 'pnpm-lock.yaml'])
  copyFileSync(join(root, file), join(stage, file))
// On Windows, npx needs a shell. The command has no path, because each shell has its own rules for quoting.
run(`npx -y ${workspace.packageManager} --recursive pack`, [], { cwd: stage, shell: true })

for (const file of globSync('*.tgz', { cwd: stage }).toSorted()) {
  const tarball = join(destination, file)
  copyFileSync(join(stage, file), tarball)
  console.log(tarball)
}
if (!values['for-registry']) {
  console.error('\nApplications install one or more of these. Each works without the other tarballs.\n')
  console.error(Object.entries(FOR_APPLICATIONS).map(installAdvice).join('\n'))
}
