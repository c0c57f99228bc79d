import { escapeControls, plural } from '@millrace/base'
import type { Admin, Cluster } from '@millrace/client'
import { planAcls } from '../apply/acl-plan.ts'
import { readClusterFile } from '../apply/cluster-file.ts'
import { planPasswords } from '../apply/password-plan.ts'
import type { Change } from '../apply/plan.ts'
import { planTopics } from '../apply/topic-plan.ts'
import { addWaitOption, awaitBrokers, type WaitOptions } from '../cluster/broker-wait.ts'
import { withCluster } from '../connection/client-session.ts'
import { guardApplications } from '../groups/application-guard.ts'
import { addConnectionOptions, type ForceOption, forceOption, integerParser } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'
import { awaitRevocations, runAllSteps } from '../security/stored-revocation.ts'

interface Options extends WaitOptions, ForceOption {
  readonly dryRun?: true
  readonly waitForBrokers?: number
}

const HELP = `
The file has two lists. A topic has name, partitions, replicationFactor and config. A user has name, passwordFile or passwordEnv, and acls, such as \`{ consumer: true, topics: [orders], groups: [billing] }\`.

Everything is checked before the first change, and an unknown key is an error. A listed user loses the ACLs that the file does not give. No topic or user is deleted.`

export default defineCommand<Options>({
  examples: ['millrace cluster apply cluster.yaml --dry-run', 'millrace cluster apply cluster.yaml'],

  configure(command) {
    command
      .argument('<file>', 'YAML or JSON with `topics` and `users`')
      .option('--dry-run', 'show the changes, and make none')
      .option('--wait-for-brokers <count>', 'first wait until this many brokers are up', integerParser(1))
      .addOption(forceOption())
      .addHelpText('after', HELP)
    addWaitOption(command)
    addConnectionOptions(command)
  },

  async run({ args, options, output }) {
    const { topics, users, warnings: fileWarnings } = await readClusterFile(args[0]!)
    const needed = options.waitForBrokers
    const retry = { waitMs: options.waitTimeout, output }
    const apply = async (cluster: Cluster, admin: Admin): Promise<void> => {
      if (needed !== undefined)
        await awaitBrokers(admin, retry, ({ length }) =>
          length < needed ? `${length} of ${needed} brokers are up` : null,
        )
      const plans = await planTopics(admin, cluster, topics)
      // Change passwords last, because this command's own password may be one of them.
      if (users.length > 0)
        plans.push(await planAcls(admin, cluster, users), await planPasswords(admin, users, options))
      const steps = plans.flatMap((plan) => plan.steps).filter(({ changes }) => changes.length > 0)
      await guardApplications(
        admin,
        steps.flatMap(({ guarded }) => guarded ?? []),
        options,
        output,
      )
      const warnings = [...fileWarnings, ...plans.flatMap((plan) => plan.warnings)]
      const executed = options.dryRun === undefined
      for (const warning of warnings) output.info(`warning: ${escapeControls(warning)}`)
      const runs = steps.map(({ run, changes }) => async () => {
        if (executed) await run()
        // Printed step by step, so that the output shows how far a failed run came.
        if (output.format !== 'json') output.printResult({}, () => changes.map(formatChange).join('\n'))
      })
      // A revocation also waits for all earlier ones.
      if (executed && users.length > 0 && !steps.some(({ isRevocation }) => isRevocation))
        runs.unshift(() => awaitRevocations(cluster, admin))
      await runAllSteps(runs)
      const changes = steps.flatMap((step) => step.changes)
      output.printResult({ changes, warnings, executed }, () =>
        changes.length === 0
          ? 'there is nothing to change'
          : `${executed ? 'made' : 'nothing was changed: this would make'} ${plural(changes.length, 'change')}`,
      )
    }
    await withCluster(options, apply, needed === undefined ? undefined : retry)
  },
})

function formatChange({ kind, name, text }: Change): string {
  return escapeControls(kind === 'acl' ? text : `${kind} ${name}: ${text}`)
}
