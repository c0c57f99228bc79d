/** The Helm chart without a cluster: what it renders, what it refuses, and what its containers' commands do. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { readClusterFile } from '../../packages/cli/src/apply/cluster-file.ts'
import { root } from '../rig/broker-process.ts'
import { Authority } from '../rig/certificates.ts'
import { renderChart } from '../rig/helm.ts'
import { installedMain } from '../rig/installed-main.ts'
import { runTool, type ToolResult } from '../rig/tool.ts'

const OPEN = { insecure: true }
const SECURED = { tls: { existingSecret: 'tls' }, auth: { existingSecret: 'auth' } }
const ISSUED = { ...SECURED, tls: { certManager: { issuerRef: { name: 'ca' } } } }
const OUTSIDE = { external: { enabled: true, type: 'NodePort', host: 'b{id}.example.com' } }
const REGISTRY = { schemaRegistry: { enabled: true } }
const BUCKET = { url: 's3://backups/shop', existingSecret: 'bucket-keys' }
const CONTENT = {
  topics: [{ name: 'orders', config: { 'retention.ms': 604_800_000, 'segment.ms': null } }],
  users: [{ name: 'ann"#é', passwordSecret: { name: 'login' }, acls: [{ producer: true, topics: ['*'] }] }],
}

const MAIN = [process.execPath, installedMain()].join("' '")

const folder = mkdtempSync(join(tmpdir(), 'millrace-chart-'))
afterAll(() => rmSync(folder, { recursive: true }))

function save(name: string, text: string): string {
  const path = join(folder, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text, { mode: 0o700 })
  return path
}

/** Runs a workload's command as the kubelet would. @param given the variables that come from the cluster */
function runContainer(workload, given: Record<string, string>): Promise<ToolResult> {
  const { command, args = [], env } = workload.spec.template.spec.containers[0]
  const variables = new Map<string, string>(env.map(({ name, value }) => [name, value ?? given[name] ?? '']))
  const words = [...command, ...args].map((word) =>
    word
      .replace('/proc/1/fd/2', '&2')
      .replace(/\$\$|\$\((\w+)\)/g, (all, name) => (name === undefined ? '$' : (variables.get(name) ?? all)))
      .replace(/\/(etc|var\/lib)\/millrace/g, folder),
  )
  const assignments = [...variables].map((variable) => variable.join('='))
  return runTool('env', [`PATH=${folder}/bin:${process.env.PATH}`, ...assignments, ...words])
}

/** The variables that a hook gets from a release with these values. */
async function inForce(values: object): Promise<Record<string, string>> {
  const { data } = (await renderChart(values))['ConfigMap/millrace-applied']
  return Object.fromEntries(
    Object.entries<string>(data).map(([key, text]) => [`APPLIED_${key.toUpperCase()}`, text]),
  )
}

describe('the nodes', () => {
  async function checkedConfig(objects, id: number) {
    save('bin/millrace', `#!/bin/sh\nshift\nexec '${MAIN}' config check --output json "$@"`)
    const { code, stdout, stderr } = await runContainer(objects['StatefulSet/millrace'], {
      NODE_ID: String(id),
      RACK: 'east',
    })
    expect(code, stderr).toBe(0)
    const { settings, warnings } = JSON.parse(stdout.toString())
    return { warnings, ...Object.fromEntries(settings.map(({ key, value }) => [key, value])) }
  }

  it.each([
    [2, 'broker,controller'],
    [3, 'broker'],
  ])('pod %i is a %s, and accepts the certificate that the chart orders', async (id, roles) => {
    const objects = await renderChart({
      ...ISSUED,
      ...OUTSIDE,
      ...REGISTRY,
      brokers: 4,
      config: { 'super.users': 'User:ann' },
    })
    const authority = await Authority.create()
    const { key, cert } = await authority.issue(objects['Certificate/millrace'].spec.dnsNames, {
      daysLeft: 90,
    })
    save('tls/tls.key', key)
    save('tls/tls.crt', cert)
    save('tls/ca.crt', authority.cert)
    for (const name of ['node-password', 'admin-password', 'metrics-token'])
      save(`auth/${name}`, `${name}-0123456789`)
    const { nodePort } = objects[`Service/millrace-${id}-external`].spec.ports[0]
    expect(await checkedConfig(objects, id)).toMatchObject({
      warnings: [],
      'process.roles': roles,
      'advertised.listeners': expect.stringContaining(`EXTERNAL://b${id}.example.com:${nodePort}`),
      'schema.registry.listeners': 'HTTPS://0.0.0.0:8081',
      'broker.rack': 'east',
      'super.users': 'User:admin;User:ann',
    })
  })

  it('serve the schema registry behind the Service only on request, because older images lack the key', async () => {
    const objects = await renderChart({ ...OPEN, ...REGISTRY })
    const { targetPort } = objects['Service/millrace'].spec.ports.find(({ port }) => port === 8081)
    const { ports } = objects['StatefulSet/millrace'].spec.template.spec.containers[0]
    const { containerPort } = ports.find(({ name }) => name === targetPort)
    expect(await checkedConfig(objects, 0)).toMatchObject({
      'schema.registry.listeners': `0.0.0.0:${containerPort}`,
    })
    for (const values of [OPEN, { ...OPEN, schemaRegistry: null }])
      expect(JSON.stringify(await renderChart(values))).not.toMatch(/schema.registry/)
    const config = { 'schema.registry.listeners': '0.0.0.0:8081' }
    await expect(renderChart({ ...OPEN, config })).rejects.toThrow('set schemaRegistry.enabled=true')
  })

  it('back up to a bucket, with the keys of a Secret', async () => {
    const bucket = {
      ...BUCKET,
      url: 's3://backups/$(NODE_ID)',
      endpoint: 'http://127.0.0.1:9',
      region: 'east',
    }
    const objects = await renderChart({ ...OPEN, bucket })
    expect(await checkedConfig(objects, 0)).toMatchObject({
      'remote.storage.url': bucket.url,
      'remote.storage.endpoint': bucket.endpoint,
      'remote.storage.region': 'east',
      'remote.storage.credentials': 'environment',
      'remote.backup.enable': 'true',
      'remote.log.storage.system.enable': 'false',
    })
    const { env } = objects['StatefulSet/millrace'].spec.template.spec.containers[0]
    expect(env.filter(({ name }) => name.startsWith('AWS_'))).toEqual(
      ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'].map((key) => ({
        name: key,
        valueFrom: { secretKeyRef: { name: 'bucket-keys', key, optional: key === 'AWS_SESSION_TOKEN' } },
      })),
    )
  })

  it("tier without backups, with a service account's role", async () => {
    const objects = await renderChart({
      ...OPEN,
      bucket: {
        url: BUCKET.url,
        endpoint: 'http://127.0.0.1:9',
        useRole: true,
        backup: false,
        tiering: true,
      },
      serviceAccountName: 'streams',
      topics: [{ name: 'orders', config: { 'remote.storage.enable': true } }],
    })
    expect(await checkedConfig(objects, 0)).toMatchObject({
      'remote.storage.credentials': 'aws',
      'remote.backup.enable': 'false',
      'remote.log.storage.system.enable': 'true',
    })
    expect(objects['StatefulSet/millrace'].spec.template.spec.serviceAccountName).toBe('streams')
  })

  it('take a shared folder for a bucket, and get no key of a bucket unless there is one', async () => {
    const extraVolumeMounts = [{ name: 'share', mountPath: '/share' }]
    const objects = await renderChart({ ...OPEN, bucket: { url: 'file:///share/shop' }, extraVolumeMounts })
    expect(await checkedConfig(objects, 0)).toMatchObject({ 'remote.storage.url': 'file:///share/shop' })
    for (const values of [OPEN, { ...OPEN, bucket: null }])
      expect(JSON.stringify(await renderChart(values))).not.toMatch(/--set=remote\.|AWS_/)
  })

  it.each([
    [{ bucket: { tiering: true } }, 'bucket.url is missing'],
    [{ bucket: { url: BUCKET.url } }, 'credentials are missing'],
    [{ bucket: { ...BUCKET, url: 'https://s3.example.com/backups' } }, 'belongs in bucket.endpoint'],
    [{ bucket: { ...BUCKET, endpoint: 's3.example.com' } }, 'must begin with https://'],
    [{ bucket: { ...BUCKET, endpoint: 'https://ann:pw@s3.example.com' } }, 'would be readable'],
    [{ bucket: { ...BUCKET, useRole: true } }, 'only one of'],
    [{ bucket: { url: BUCKET.url, useRole: true } }, 'Set serviceAccountName'],
    [{ bucket: { ...BUCKET, backup: false } }, 'would stay empty'],
    [{ bucket: { url: 'file:///var/lib/millrace/backups' } }, 'a volume that all pods share'],
    [{ bucket: BUCKET, config: { 'remote.backup.enable': false } }, 'use the values of bucket'],
    [{ topics: [{ name: 'orders', config: { 'remote.storage.enable': true } }] }, 'bucket.tiering=true'],
  ])('do not get the bucket of %j', async (values, problem) => {
    await expect(renderChart({ ...OPEN, ...values })).rejects.toThrow(problem)
  })

  it('get numbers, lists and texts as they were written', async () => {
    const rack = `a $(NODE_ID) $$ \`id\` "b" {{ c }}: #d`
    const config = {
      'log.retention.ms': 604_800_000,
      'log.cleanup.policy': ['compact', 'delete'],
      'delete.topic.enable': false,
      'broker.rack': rack,
    }
    expect(await checkedConfig(await renderChart({ ...OPEN, brokers: 1, config }), 0)).toMatchObject({
      'log.retention.ms': '604800000',
      'log.cleanup.policy': 'compact,delete',
      'delete.topic.enable': 'false',
      'broker.rack': rack,
    })
  })

  it.each([1, 3])('do not restart for brokers, topics or users, with %i controllers', async (controllers) => {
    const values = { ...SECURED, ...OUTSIDE, controllers, brokers: controllers }
    const before = await renderChart(values)
    const after = await renderChart({ ...values, ...CONTENT, brokers: 5 }, '--is-upgrade')
    expect(after['StatefulSet/millrace'].spec).toEqual({
      ...before['StatefulSet/millrace'].spec,
      replicas: 5,
    })
    expect(await renderChart(values)).toEqual(before)
  })
})

it('every pod is restricted, has no fixed user on OpenShift, and only brokers get traffic', async () => {
  const objects = await renderChart({ ...SECURED, ...CONTENT }, '--api-versions', 'security.openshift.io/v1')
  const pods = Object.values(objects).flatMap((object) =>
    object.kind === 'Pod' ? object : (object.spec?.template ?? []),
  )
  expect(pods).toHaveLength(6)
  for (const { spec } of pods) {
    expect(spec.securityContext).not.toHaveProperty('runAsUser')
    expect(spec).toMatchObject({
      securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [{ securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } } }],
    })
  }
  const selector = Object.entries(objects['Service/millrace'].spec.selector)
  expect(
    pods.filter(({ metadata }) => selector.every(([key, value]) => metadata.labels[key] === value)),
  ).toHaveLength(1)
})

it('`cluster apply` reads the topics and users of the values', async () => {
  const objects = await renderChart({ ...SECURED, ...CONTENT })
  const { sources } = objects['Job/millrace-apply'].spec.template.spec.volumes.at(-1).projected
  save(sources[1].secret.items[0].path, 'secret')
  save(sources[2].secret.items[0].path, 'root')
  expect(
    await readClusterFile(save('values.json', objects['ConfigMap/millrace-applied'].data['values.json'])),
  ).toMatchObject({
    topics: [{ name: 'orders', configs: { 'retention.ms': '604800000', 'segment.ms': null } }],
    users: [
      { name: CONTENT.users[0].name, password: 'secret', acls: { length: 3 } },
      { name: 'admin', password: 'root' },
    ],
  })
})

it.each([
  [[], 'auth', 'admin-password'],
  [[{ name: 'admin' }], 'auth', 'admin-password'],
  [[{ name: 'admin', passwordSecret: { name: 'own' } }], 'own', 'password'],
])("with the users %j, admin's password comes from the Secret %s", async (users, name, key) => {
  const job = (await renderChart({ ...SECURED, users }))['Job/millrace-apply']
  const { sources } = job.spec.template.spec.volumes.at(-1).projected
  expect(sources.slice(1)).toMatchObject([{ secret: { name, items: [{ key }] } }])
})

it.each([
  ['invalid credentials', 2],
  ['connection refused', 0],
])('before an upgrade, "%s" for the nodes\' login ends the hook with %i', async (answer, exitCode) => {
  save('bin/millrace', `#!/bin/sh\necho ${answer} >&2\nexit 1`)
  save('bin/getent', '#!/bin/sh\nexit 2')
  const job = (await renderChart(SECURED))['Job/millrace-drain']
  const { code, stderr } = await runContainer(job, await inForce(SECURED))
  expect([code, stderr.includes('node-password')]).toEqual([exitCode, exitCode === 2])
})

it.each([
  { when: 'before the first sync', applied: null, step: '', code: 0 },
  { when: 'after the first sync', applied: {}, step: 'finish', code: 1 },
  { when: 'before growing', applied: { brokers: 3 }, settled: '3', step: '', code: 0 },
  { when: 'before growing again', applied: {}, settled: '3', step: '', code: 0 },
  { when: 'after growing', applied: {}, settled: '3', step: 'finish', code: 1 },
  { when: 'before shrinking', applied: { brokers: 5 }, settled: '5', step: 'prepare', code: 1 },
  { when: 'before shrinking again', applied: {}, settled: '5', hasMorePods: true, step: 'prepare', code: 1 },
  { when: 'after shrinking', applied: {}, settled: '5', hasMorePods: true, step: 'finish', code: 1 },
  { when: 'before a repair', applied: OUTSIDE, settled: '3', step: '', code: 0 },
  { when: 'after a repair', applied: {}, settled: '4', step: 'forget', code: 0 },
  {
    when: 'before undoing kubectl scale',
    applied: {},
    settled: '4',
    hasMorePods: true,
    step: 'prepare',
    code: 1,
  },
  { when: 'before a change of controllers', applied: { controllers: 1 }, step: '', code: 2 },
])('$when, the scaling hook of a broken cluster tries "$step" and exits with $code', async (row) => {
  save('bin/millrace', '#!/bin/sh\nprintf %s "$3 $4"\nexit 1')
  save('bin/getent', `#!/bin/sh\nexit ${row.hasMorePods ? 0 : 2}`)
  const values = { ...OPEN, brokers: 4 }
  const job = (await renderChart(values))[
    row.when.startsWith('before') ? 'Job/millrace-drain' : 'Job/millrace-scale'
  ]
  const applied = row.applied && (await inForce({ ...values, ...row.applied }))
  const { code, stdout } = await runContainer(job, { ...applied, SETTLED_BROKERS: row.settled })
  expect([stdout.toString(), code]).toEqual([row.step && `${row.step} --brokers=0,1,2,3`, row.code])
})

describe('a rollout', () => {
  const SHORT = { ...OPEN, terminationGracePeriodSeconds: 120 }
  const unsafe = (down: number) => `node 9 can't stop safely: because broker ${down} is unreachable or behind`
  const containerOf = (objects) => objects['StatefulSet/millrace'].spec.template.spec.containers[0]

  it.each([
    ['1.33.9', ['apps/v1/StatefulSet'], '/readyz?in-sync&min-ready-seconds=45'],
    ['1.34.0-gke.1', ['apps/v1/StatefulSet'], '/readyz?in-sync'],
    ['1.34.0', [], '/readyz?in-sync&min-ready-seconds=45'],
  ])('on Kubernetes %s with the kinds %j pauses through %s', async (version, kinds, path) => {
    const objects = await renderChart(
      OPEN,
      '--kube-version',
      version,
      ...kinds.map((kind) => `--api-versions=${kind}`),
    )
    expect(containerOf(objects).readinessProbe.httpGet.path).toBe(path)
  })

  const [SAFE, UNSAFE, SAFE_AT_LAST] = ['exit 0', `echo "${unsafe(0)}"; exit 1`, `echo "${unsafe(0)}"`]

  it.each([
    { when: 'not if it can stop', answers: [SAFE_AT_LAST] },
    { when: 'until the other pod is back, and checks again', answers: [UNSAFE, UNSAFE, SAFE_AT_LAST, SAFE] },
    { when: 'while another waiting pod goes first', answers: [UNSAFE, SAFE, SAFE_AT_LAST, SAFE] },
    { when: 'not if all pods are stopping', answers: [UNSAFE], isPeerReady: false },
    { when: 'not if the cluster is down', answers: ['echo connection refused; exit 1'] },
  ])('holds a deleted pod $when', async ({ answers, isPeerReady = true }) => {
    const path = save('calls', '')
    const cases = answers.map((answer, at) => `${at + 1}) ${answer} ;;`).join(' ')
    save('bin/millrace', `#!/bin/sh\necho >>${path}\ncase $(wc -l <${path}) in ${cases} esac`)
    save('bin/getent', `#!/bin/sh\nexit ${isPeerReady ? 0 : 2}`)
    save('bin/sleep', '#!/bin/sh')
    const { command } = containerOf(await renderChart(OPEN)).lifecycle.preStop.exec
    await runContainer({ spec: { template: { spec: { containers: [{ command, env: [] }] } } } }, {})
    expect(readFileSync(path, 'utf8')).toHaveLength(answers.length)
  })

  it.each([
    { when: 'would take a second pod', applied: SHORT, values: OUTSIDE, down: 0, code: 2 },
    { when: 'repairs the last pod first', applied: SHORT, values: OUTSIDE, down: 2, code: 0 },
    { when: 'restarts no pod', applied: SHORT, values: { topics: CONTENT.topics }, down: 0, code: 0 },
    {
      when: 'is forced',
      applied: SHORT,
      values: { ...OUTSIDE, jobs: { checkPods: false } },
      down: 0,
      code: 0,
    },
    { when: 'meets pods that can wait', applied: OPEN, values: OUTSIDE, down: 0, code: 0 },
  ])('that $when ends the hook with $code', async ({ applied, values, down, code }) => {
    save('bin/millrace', `#!/bin/sh\n[ $3 = ${down} ] || { echo "${unsafe(down)}" >&2; exit 1; }`)
    save('bin/getent', '#!/bin/sh\nexit 2')
    const job = (await renderChart({ ...applied, ...values }))['Job/millrace-drain']
    expect(await runContainer(job, await inForce(applied))).toMatchObject({ code })
  })
})

describe('with cert-manager', () => {
  const issuedBy = (name: string, configMap = '') => ({
    ...SECURED,
    tls: { certManager: { issuerRef: { name } }, caBundle: { configMap } },
  })

  it.each([
    ['', '', 2],
    ['', 'both', 2],
    ['both', '', 2],
    ['both', 'both', 0],
  ])(
    'a new issuer, with the bundle "%s" before and "%s" after, ends the hook with %i',
    async (before, after, code) => {
      save('bin/millrace', '#!/bin/sh')
      save('bin/getent', '#!/bin/sh\nexit 2')
      const job = (await renderChart(issuedBy('new', after)))['Job/millrace-drain']
      expect(await runContainer(job, await inForce(issuedBy('old', before)))).toMatchObject({ code })
    },
  )

  it('every pod and Prometheus trust the bundle', async () => {
    const objects = await renderChart({
      ...issuedBy('ca', 'both'),
      metrics: { serviceMonitor: { enabled: true } },
    })
    const bundle = { name: 'both', items: [{ key: 'ca.crt', path: 'ca.crt' }] }
    for (const { kind, spec } of Object.values(objects).filter((each) => /Pod$|Job|Set/.test(each.kind))) {
      const { volumes } = kind === 'Pod' ? spec : spec.template.spec
      expect(volumes.find(({ name }) => name === 'tls').projected.sources[1].configMap).toMatchObject(bundle)
    }
    expect(objects['ServiceMonitor/millrace'].spec.endpoints[0].tlsConfig.ca.configMap.name).toBe('both')
  })
})

it.each([
  { when: 'a first sync', values: { ...ISSUED, ...REGISTRY }, code: 0, text: 'not issued yet' },
  {
    when: 'a first sync with a mistake',
    values: { ...ISSUED, config: { 'sasl.enabled.mechanisms': 'OAUTHBEARER' } },
    code: 1,
    text: 'sasl.oauthbearer',
  },
  { when: 'a later sync', values: SECURED, isApplied: true, code: 2, text: 'The Secret tls is missing' },
])(
  'before its Secrets exist, the check of $when ends with $code',
  async ({ values, isApplied, code, text }) => {
    for (const name of ['tls', 'auth']) rmSync(join(folder, name), { recursive: true, force: true })
    save('bin/millrace', `#!/bin/sh\nexec '${MAIN}' "$@"`)
    const job = (await renderChart(values))['Job/millrace-check']
    const result = await runContainer(job, isApplied ? await inForce(values) : {})
    expect([result.code, result.stderr]).toEqual([code, expect.stringContaining(text)])
  },
)

it.each<[object, string]>([
  [{ tls: {}, auth: {} }, 'set insecure=true'],
  [{ auth: {} }, 'Set auth.existingSecret'],
  [OPEN, 'Remove it, or remove tls'],
  [{ insecure: 'false' }, 'boolean'],
  [{ replicas: 3 }, 'replicas'],
  [{ controllers: 2 }, '1, 3'],
  [{ controllers: 3, brokers: 2 }, 'Set brokers to 3 or more'],
  [{ fullnameOverride: 'a.b' }, 'small letters'],
  [{ image: { repository: 'registry:5000/millrace:1' } }, 'Move it to image.tag'],
  [{ image: { tag: '0.6.0' } }, 'add default.replication.factor: 3'],
  [{ persistence: { size: '20GB' } }, 'such as 20Gi'],
  [{ persistence: { storageClass: '-' } }, 'Give your volumes a class'],
  [{ resources: { limits: { memory: '512m' } } }, 'at least 256Mi'],
  [{ jobs: { resources: { limits: { memory: '2GB' } } } }, 'as Mi or Gi'],
  [{ resources: { requests: { memory: '1.5Gi' } } }, 'Raise resources.limits.memory'],
  [{ jobs: { throttle: 'slow' } }, 'such as 50MB'],
  [{ external: { enabled: true } }, 'Set external.host'],
  [{ external: { enabled: true, host: 'example.com' } }, 'Put {id} into external.host'],
  [{ config: { 'log.retension.ms': 1 } }, 'Did you mean log.retention.ms?'],
  [{ config: { log: { retention: { ms: 1 } } } }, 'Write each key with its dots'],
  [{ config: { 'log.retention.ms': '7d' } }, 'type long (ms)'],
  [{ config: { 'log.retention.ms': 2 ** 63 } }, 'Put it in quotes'],
  [{ config: { 'num.partitions': 0 } }, `can't be "0"`],
  [{ config: { 'logging.level': 'loud' } }, 'one of debug'],
  [{ config: { 'allow.insecure': true } }, 'the chart decides allow.insecure'],
  [{ config: { 'cordoned.log.dirs': '*' } }, 'millrace broker cordon'],
  [{ config: { 'feature.level.hold': 4 } }, 'millrace feature upgrade'],
  [{ config: { 'ssl.key.password': 'secret' } }, 'Load a Secret with extraEnv'],
  [{ topics: [{ name: 'a', config: { 'retention.mss': 1 } }] }, 'Did you mean retention.ms?'],
  [{ topics: [{ name: 'a', replicationFactor: 4 }] }, 'raise brokers'],
  [{ topics: [{ name: 'a' }, { name: 'a' }] }, 'listed twice'],
  [{ users: [{ name: 'node' }] }, 'Choose another name'],
  [{ users: [{ name: 'a', acls: [{ consumer: true, topics: ['a'] }] }] }, 'needs topics and groups'],
  [{ users: [{ name: 'a', acls: [{ producer: true, topics: ['a*'] }] }] }, 'Use topicPrefixes'],
  [{ metrics: { prometheusRule: { disabledAlerts: ['Slow'] } } }, 'SlowDisk'],
])('refuses %j', (values, remedy) => expect(renderChart({ ...SECURED, ...values })).rejects.toThrow(remedy))

it.each([null, { limits: null }, { requests: null, limits: { memory: 2 ** 28 } }])(
  'accepts a throttle in bytes, and the resources %j',
  async (resources) => {
    const objects = await renderChart({ ...OPEN, resources, jobs: { throttle: 50_000_000 } })
    expect(objects['Job/millrace-scale'].spec.template.spec.containers[0].args).toContain(
      '--throttle=50000000',
    )
  },
)

it("accepts the manual's values", async () => {
  const page = readFileSync(join(root, 'docs/operate/kubernetes.md'), 'utf8')
  const blocks = [...page.matchAll(/```yaml\n([^`]*)```/g)].map(([, text]) => parse(text))
  expect(blocks.length).toBeGreaterThan(3)
  for (const values of blocks) await renderChart({ ...blocks[0], ...values })
})
