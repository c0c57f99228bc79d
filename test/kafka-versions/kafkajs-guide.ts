/** Runs the code of docs/build/from-kafkajs.md: each example, between the page's "Connect" and "Close", must print what the page says. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import kafkajs from 'kafkajs'
import { beforeAll, describe, expect, it } from 'vitest'
import { root } from '../rig/broker-process.ts'
import type { BrokerUnderTest } from './broker-under-test.ts'

interface Section {
  readonly title: string
  readonly kafkajs: string
  readonly millrace: string
  readonly printed: string
}

const MODULES = { kafkajs, millrace: { Admin, Consumer, Producer } }

export function kafkajsGuide(broker: () => BrokerUnderTest): void {
  const [connect, close, ...examples] = sections()
  beforeAll(async () => {
    await using admin = new Admin({ bootstrap: broker().bootstrap })
    await admin.createTopics([{ name: 'customers', partitions: 6 }])
  })

  describe.each(examples.map((example, index) => ({ ...example, index })))('$title', (example) => {
    it.each(['kafkajs', 'millrace'] as const)('with %s', async (client) => {
      const { bootstrap } = broker()
      const suffix = `${client}-${example.index}`
      await prepare(bootstrap, `orders-${suffix}`, `billing-${suffix}`)
      const code = program(connect![client], example[client], close![client])
        .replaceAll('127.0.0.1:9092', bootstrap)
        .replaceAll(/'(orders|refunds|billing)'/g, `'$1-${suffix}'`)
      const expected = example.printed.split('\n')
      expect(await printedBy(code, expected.length)).toEqual(expected)
    })
  })
}

/** The sections that have code. The program before the first section is run by test/integration/first-pages.test.ts. */
function sections(): Section[] {
  const page = readFileSync(join(root, 'docs/build/from-kafkajs.md'), 'utf8')
  return page
    .split(/^## /m)
    .slice(1)
    .flatMap((text) => {
      const title = text.slice(0, text.indexOf('\n'))
      const [theirs, ours, printed = ''] = Array.from(
        text.matchAll(/^```\w+\n(.*?)\n```$/gms),
        ([, code]) => code,
      )
      if (theirs === undefined) return []
      if (ours === undefined) throw new Error(`"${title}" shows only one client`)
      return [{ title, kafkajs: theirs, millrace: ours, printed }]
    })
}

async function prepare(bootstrap: string, topic: string, group: string): Promise<void> {
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: topic, partitions: 1 }])
  await using producer = new Producer({ bootstrap })
  await producer.sendMany(
    topic,
    ['a', 'b', 'c'].map((value) => ({ value, headers: { source: 'web' } })),
  )
  // kafkajs would give up on a coordinator that is slow to start.
  await admin.listGroupOffsets(group)
}

/** A run or a loop over messages ends only when its consumer is closed; every other example runs to its end first. */
function program(connect: string, example: string, close: string): string {
  const isEndless = /for await|\.done$/m.test(example)
  return `return (async () => {
    ${connect.replaceAll(/^import (.*) from '(\w+)'$/gm, 'const $1 = modules.$2')}
    const running = (async () => { ${example} })()
    try {
      await Promise.${isEndless ? 'race' : 'all'}([running, hasPrinted])
    } finally {
      ${close}
    }
    await running
  })()`
}

async function printedBy(code: string, lineCount: number): Promise<string[]> {
  const lines: string[] = []
  const hasPrinted = Promise.withResolvers<void>()
  const log = (...words: readonly (string | number | boolean)[]): void => {
    if (lines.push(words.join(' ')) === lineCount) hasPrinted.resolve()
  }
  const run = compileFunction(code, ['modules', 'console', 'hasPrinted']) as (
    ...scope: unknown[]
  ) => Promise<void>
  await run(MODULES, { log }, hasPrinted.promise)
  return lines
}
