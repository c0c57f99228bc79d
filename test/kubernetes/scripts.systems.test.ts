/** scripts/kubernetes and scripts/chaos --target kubernetes, on a cluster in a temporary folder. */
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, expect, test, type TestContext } from 'vitest'
import { root } from '../rig/broker-process.ts'
import { KUBERNETES, NOT_POSSIBLE } from '../rig/kubernetes.ts'
import { bequeath } from '../rig/last-will.ts'
import { runTool } from '../rig/tool.ts'

const CHAOS = join(root, 'scripts/chaos')
/** The kubelet and kube-proxy would write these. */
const KERNEL_SETTINGS = '/proc/sys/{vm/{overcommit_memory,panic_on_oom},kernel/panic*,net/ipv4/ip_forward}'

const folder = mkdtempSync(join(tmpdir(), 'millrace kubernetes-'))
const VARIABLES = [
  `KUBERNETES_DATA=${folder}`,
  `CHAOS_SOCKET=${folder}/chaos.sock`,
  `KUBECONFIG=${folder}/kubeconfig`,
]
writeFileSync(
  join(folder, 'kubeconfig'),
  'a command that reads the kubeconfig of the user fails on this text',
)
const disinherit = bequeath(['env', ...VARIABLES, KUBERNETES, 'down'], process.env)

afterEach(() => run(KUBERNETES, 'down'))

afterAll(() => {
  disinherit()
  rmSync(folder, { recursive: true })
})

test('a start that fails says why, and leaves nothing', async (context) => {
  const before = machineState()
  mkdirSync(join(folder, 'bin'))
  writeFileSync(join(folder, 'bin/containerd'), '#!/bin/sh\necho out of order; exit 1', { mode: 0o755 })
  const up = await runOrSkip(context, `PATH=${folder}/bin:${process.env['PATH']}`, KUBERNETES, 'up')
  expect(up).toEqual({ code: 1, text: expect.stringContaining('containerd has ended:\nout of order') })
  expect(machineState()).toEqual(before)
  expect(await run(KUBERNETES, 'exec', 'true')).toEqual({
    code: 1,
    text: expect.stringContaining('no cluster runs'),
  })
})

test('a cluster has no route out, and down leaves nothing of it or its pods', async (context) => {
  const before = machineState()
  expect(await runOrSkip(context, KUBERNETES, 'up')).toMatchObject({ code: 0 })
  const pod =
    'kubectl run idle --image pause:local && kubectl wait pod/idle --for condition=Ready --timeout 3m'
  expect(await run(KUBERNETES, 'exec', 'sh', '-c', pod)).toMatchObject({ code: 0 })
  const routes = await run(KUBERNETES, 'exec', 'ip', 'route')
  expect(routes.text.match(/^\S+/gm)).toEqual(['10.77.0.0/24', '10.96.0.0/24'])
  const pid = readFileSync(join(folder, 'cluster-state/pid'), 'utf8').trim()
  const processes = await run('ps', '-e', '-o', 'pid=,pidns=')
  const namespace = /\d+/.exec(readlinkSync(`/proc/${pid}/ns/pid_for_children`))![0]
  const pids = processes.text.match(new RegExp(`\\d+(?= +${namespace}$)`, 'gm'))!
  expect(pids.length).toBeGreaterThan(8)
  expect(await run(KUBERNETES, 'down')).toEqual({ code: 0, text: '' })
  expect(pids.filter((each) => existsSync(`/proc/${each}`))).toEqual([])
  expect(machineState()).toEqual(before)
})

test('chaos refuses a fault that pods cannot have, before it starts anything', async () => {
  const refusal = await run(CHAOS, 'run', '--target', 'kubernetes', '--faults', 'kill,clock')
  expect(refusal).toEqual({
    code: 2,
    text: expect.stringMatching(/^scripts\/chaos: --faults: clock .*--target local/),
  })
})

test('chaos breaks pods, loses nothing, and stops the cluster that it has started', async (context) => {
  const before = machineState()
  const faults = ['kill', 'pause', 'partition']
  const flags = [
    '--target=kubernetes',
    '--minutes=1',
    '--seed=7',
    `--faults=${faults.join(',')}`,
    `--history=${folder}/history`,
  ]
  const { code, text } = await runOrSkip(context, CHAOS, 'run', ...flags)
  console.log(text)
  expect(code).toBe(0)
  for (const fault of faults) expect(text).toMatch(new RegExp(`✓ ${fault} broker-\\d is over`))
  expect(machineState()).toEqual(before)
})

async function run(...command: readonly string[]): Promise<{ code: number | null; text: string }> {
  const { code, stdout, stderr } = await runTool('env', [...VARIABLES, ...command])
  return { code, text: stdout.toString() + stderr }
}

async function runOrSkip({ skip }: TestContext, ...command: readonly string[]): ReturnType<typeof run> {
  const result = await run(...command)
  if (result.code !== NOT_POSSIBLE) return result
  console.warn(`NOT TESTED: ${result.text}`)
  return skip(result.text)
}

function machineState(): object {
  return {
    cgroups: globSync('/sys/fs/cgroup/{,*/}*kube*').toSorted(),
    mounts: readFileSync('/proc/self/mounts', 'utf8').match(/.*kube.*/g),
    settings: globSync(KERNEL_SETTINGS).map((path) => `${path} ${readFileSync(path, 'utf8')}`),
    hasData: existsSync(join(folder, 'cluster-state')),
  }
}
