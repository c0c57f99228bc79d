/** The cluster for the examples: the one that MILLRACE_BOOTSTRAP names, or else a broker in this process. */
import { Admin, startEmbeddedServer } from 'millrace'

export interface ExampleCluster extends AsyncDisposable {
  readonly bootstrap: string
  /** Creates a topic with a unique name, so that an example can run again. */
  createTopic(name: string, partitions: number, configs?: Record<string, string>): Promise<string>
  /** A unique name for a group. */
  groupName(name: string): string
}

export async function exampleCluster(): Promise<ExampleCluster> {
  const given = process.env['MILLRACE_BOOTSTRAP']
  const server = given === undefined ? await startEmbeddedServer() : null
  const bootstrap = given ?? server!.bootstrap
  const run = process.pid
  return {
    bootstrap,
    groupName: (name) => `${name}-${run}`,
    async createTopic(name, partitions, configs) {
      await using admin = new Admin({ bootstrap })
      const [topic] = await admin.createTopics([{ name: `${name}-${run}`, partitions, configs }])
      return topic!.name
    },
    async [Symbol.asyncDispose]() {
      await server?.close()
    },
  }
}
