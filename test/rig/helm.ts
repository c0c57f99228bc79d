/** Helm for tests, and what it renders from docker/helm. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { exclusively } from './shared-folder.ts'
import { runTool } from './tool.ts'

const VERSION = '4.2'
const CHART = join(import.meta.dirname, '../../docker/helm')
const CACHE = join(import.meta.dirname, `../../.cache/helm-${VERSION}`)

/** The Helm on PATH, or else conda-forge's, which is installed once. @throws if neither can be had */
function helm(): string {
  if (isOnPath('helm')) return 'helm'
  exclusively(CACHE, () => {
    if (existsSync(CACHE)) return
    if (!isOnPath('micromamba')) throw new Error('the tests of the chart need helm or micromamba on PATH')
    const unfinished = `${CACHE}.new`
    rmSync(unfinished, { recursive: true, force: true })
    const source = ['--override-channels', '--channel', 'conda-forge', `kubernetes-helm=${VERSION}`]
    execFileSync('micromamba', ['create', '--yes', '--quiet', '--prefix', unfinished, ...source])
    renameSync(unfinished, CACHE)
  })
  return join(CACHE, 'bin/helm')
}

/**
 * Renders the release `millrace` in the namespace `shop`, without a cluster.
 * @returns the objects, under keys such as `Service/millrace` @throws Helm's message
 */
export async function renderChart(values: object, ...flags: string[]) {
  const args = [
    'template',
    'millrace',
    CHART,
    '--namespace',
    'shop',
    '--kube-version',
    '1.28.0',
    '--values',
    '-',
    ...flags,
  ]
  const { code, stdout, stderr } = await runTool(helm(), args, Buffer.from(JSON.stringify(values)))
  if (code !== 0) throw new Error(stderr)
  const objects = parseAllDocuments(stdout.toString()).map((document) => {
    if (document.errors.length > 0) throw document.errors[0]
    return document.toJS()
  })
  return Object.fromEntries(objects.map((object) => [`${object.kind}/${object.metadata.name}`, object]))
}

function isOnPath(program: string): boolean {
  return spawnSync('sh', ['-c', `command -v ${program}`]).status === 0
}
