/** Helm for tests, and what it renders from docker/helm. */
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { condaProgram } from './conda.ts'
import { runTool } from './tool.ts'

const CHART = join(import.meta.dirname, '../../docker/helm')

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
  const helm = condaProgram('helm', 'kubernetes-helm', '4.2')
  const { code, stdout, stderr } = await runTool(helm, args, Buffer.from(JSON.stringify(values)))
  if (code !== 0) throw new Error(stderr)
  const objects = parseAllDocuments(stdout.toString()).map((document) => {
    if (document.errors.length > 0) throw document.errors[0]
    return document.toJS()
  })
  return Object.fromEntries(objects.map((object) => [`${object.kind}/${object.metadata.name}`, object]))
}
