/**
 * The cluster of scripts/kubernetes: the one that runs already, or else a new one that stops with this process.
 * Invariant: every command goes through that script, so none can reach a cluster of the user's kubeconfig.
 */
import { type ChildProcess, fork, type ForkOptions } from 'node:child_process'
import { join, resolve } from 'node:path'
import { root } from './broker-process.ts'
import { DockerEngine } from './docker.ts'
import { FROM_SOURCES } from './from-sources.ts'
import { bequeath } from './last-will.ts'
import { runTool } from './tool.ts'

export const KUBERNETES = join(root, 'scripts/kubernetes')
export const KUBERNETES_DATA = resolve(process.env['KUBERNETES_DATA'] ?? join(root, '.cache/kubernetes'))
/** The script's exit code if this machine lacks something. */
export const NOT_POSSIBLE = 3

export interface Kubernetes extends AsyncDisposable {
  /** The image of this checkout, or the one that MILLRACE_IMAGE names; then one for each commit. */
  readonly images: readonly string[]
}

/** @returns the cluster with the images in it, or what is missing on this machine */
export async function openKubernetes(...commits: readonly string[]): Promise<Kubernetes | string> {
  await using parts = new AsyncDisposableStack()
  if ((await runTool(KUBERNETES, ['status'])).code !== 0) {
    parts.defer(bequeath([KUBERNETES, 'down'], process.env))
    const { code, stderr } = await runTool(KUBERNETES, ['up'])
    if (code === NOT_POSSIBLE) return stderr.trim()
    if (code !== 0) throw new Error(stderr)
    parts.defer(async () => void (await outputOf([KUBERNETES, 'down'])))
  }
  const images = await loadImages(commits)
  return typeof images === 'string' ? images : Object.assign(parts.move(), { images })
}

/** Runs a command such as kubectl or helm. @throws with all that it printed, if it fails */
export function inKubernetes(command: readonly string[], input?: string): Promise<string> {
  return outputOf([KUBERNETES, 'exec', ...command], input)
}

/** Starts a script in the cluster's network. Clients reach pods only from there. */
export function forkInKubernetes(
  file: string,
  args: readonly string[],
  options: ForkOptions = {},
): ChildProcess {
  return fork(file, args, {
    ...options,
    execPath: KUBERNETES,
    execArgv: ['exec', process.execPath, ...FROM_SOURCES],
  })
}

async function loadImages(commits: readonly string[]): Promise<string[] | string> {
  const found = await DockerEngine.open()
  if (typeof found === 'string') return found
  await using engine = found
  const chosen = process.env['MILLRACE_IMAGE']
  const images = [chosen === undefined ? await engine.image() : { tag: chosen }]
  for (const commit of commits) images.push(await engine.imageOf(commit))
  const tags: string[] = []
  for (const image of images) {
    if (typeof image === 'string') return image
    await outputOf(['env', `DOCKER_HOST=${engine.host ?? ''}`, KUBERNETES, 'load', image.tag])
    tags.push(image.tag)
  }
  return tags
}

async function outputOf([program, ...args]: readonly string[], input = ''): Promise<string> {
  const { code, stdout, stderr } = await runTool(program!, args, Buffer.from(input))
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} failed:\n${stdout.toString()}${stderr}`)
  return stdout.toString()
}
