import { Option } from 'commander'
import { defineCommand } from '../program/command.ts'
import {
  addGeneralNodeOptions,
  addNodeOptions,
  settingsFromFlags,
  serveNode,
} from '../options/node-options.ts'
import type { NodeOptions } from '../options/node-options.ts'
import { integerParser } from '../options/options.ts'

interface Options extends NodeOptions {
  readonly flush?: string
  readonly shards?: number
}

export default defineCommand<Options>({
  examples: [
    'millrace broker --listen 127.0.0.1:9092 --data ./data',
    'millrace broker --config millrace.yaml --set log.retention.ms=3600000',
    'millrace broker --node-id 1 --controllers 101@127.0.0.1:9192 --data ./broker-1',
  ],

  configure(command) {
    addNodeOptions(command, 'clients')
      .addOption(
        new Option('--flush <policy>', 'when an append counts as stored (flush.policy)').choices([
          'commit',
          'interval',
          'os',
        ]),
      )
      .option(
        '--shards <count>',
        'worker threads; 0: none, -1: half of the cores, up to shards.max (shards)',
        integerParser(-1, 1024),
      )
    addGeneralNodeOptions(command)
  },

  async run({ options, output }) {
    // Start the first shard thread while the rest of the server loads. The shard count is not known yet.
    const shards = options.shards ?? Number(options.set?.get('shards') ?? -1)
    if (shards !== 0) {
      const { ioThreadCount, prepareShardWorkers, shardCount, shardHeapLimitBytes } =
        await import('@millrace/server/shard-workers')
      const count = shardCount(shards, Number(options.set?.get('shards.max') ?? -1))
      // libuv reads this variable when it starts its pool, which is before the config files have been read.
      process.env['UV_THREADPOOL_SIZE'] ??= String(ioThreadCount(count))
      prepareShardWorkers(1, shardHeapLimitBytes(count))
    }
    const settings = settingsFromFlags(options, output.format, [
      // Without --controllers, the process is both broker and controller.
      ['process.roles', '--controllers', options.controllers === undefined ? undefined : 'broker'],
      ['flush.policy', '--flush', options.flush],
      ['shards', '--shards', options.shards],
    ])
    await serveNode(options, settings, { servesHttp: true })
  },
})
