/**
 * Schemas: the shop adds a field to its orders, and billing follows later. Each version of billing reads each version of
 * the orders. Then the shop tries a change that would break billing, and `millrace schema check` stops it.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { inspect } from 'node:util'
import { SchemaRegistry } from '@millrace/schemas'
import { Consumer, Producer, topic } from 'millrace'
import { exampleCluster } from './cluster.ts'

const ID = { name: 'id', type: 'int' } as const
const CENTS = { name: 'cents', type: 'int' } as const
const COUPON = { name: 'coupon', type: 'string', default: 'none' } as const
const ORDER_1 = { type: 'record', name: 'Order', fields: [ID, CENTS] } as const
const ORDER_2 = { ...ORDER_1, fields: [ID, CENTS, COUPON] } as const
const ORDER_3 = { ...ORDER_1, fields: [ID, { name: 'cents', type: 'string' }, COUPON] } as const

/** In your own project, this is `npx millrace`. */
const MILLRACE = ['--conditions=source', join(import.meta.dirname, '../../cli/src/main.ts')]

export async function schemas(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const name = await cluster.createTopic('orders', 1)
  const registry = new SchemaRegistry()
  const orders1 = topic(name, { value: registry.avro(ORDER_1) })
  const orders2 = topic(name, { value: registry.avro(ORDER_2) })
  await using shop = new Producer({ bootstrap })
  await using billing = new Consumer({ bootstrap })
  const all = { from: 'earliest', until: 'end' } as const
  const show = (order: object): void => print(`   billing reads ${inspect({ ...order })}`)

  print('1. The shop and billing both have version 1. The first order registers it.')
  await shop.send(orders1, { value: { id: 1, cents: 1250 } })
  for await (const { value } of billing.read(orders1, all)) show(value)

  print('\n2. The shop adds a coupon, with a default. Its CI checks the change.')
  print(await check(bootstrap, name, ORDER_2))

  print('\n3. The shop is upgraded. Billing still has version 1, and does not see the new field.')
  await shop.send(orders2, { value: { id: 2, cents: 990, coupon: 'SPRING' } })
  for await (const { value } of billing.read(orders1, all)) show(value)

  print('\n4. Billing is upgraded. The old order gets the default.')
  for await (const { value } of billing.read(orders2, all)) show(value)

  print('\n5. The shop turns the cents into text. Its CI checks the change.')
  print(await check(bootstrap, name, ORDER_3))
}

/** Runs the line that belongs in CI. @returns what a terminal would show */
async function check(bootstrap: string, name: string, schema: object): Promise<string> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'millrace-example-'))
  await writeFile(join(folder.path, 'order.avsc'), JSON.stringify(schema))
  const args = ['schema', 'check', 'order.avsc', '--topic', name]
  const child = spawn(process.execPath, [...MILLRACE, ...args, '--bootstrap', bootstrap], {
    cwd: folder.path,
  })
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
  const verdict = child.exitCode === 0 ? 'the change can be released' : 'the build fails'
  const shown = `$ millrace ${args.join(' ')}\n${stdout}${stderr}Exit code ${child.exitCode}: ${verdict}.`
  return shown.replaceAll(/^/gm, '   ')
}

if (import.meta.main) await schemas()
