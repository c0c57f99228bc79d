/**
 * Scenarios of one node, in test/scenario/raft/node. Each paragraph has a title, commands that prepare (`$`), and commands
 * (`>`) with all their effects below them. A timer shows as delay+jitter, and `#2` is the response to the second request.
 * `UPDATE=1` rewrites the effects; read the diff.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { ScriptedNode } from './scripted-node.ts'

const directory = join(import.meta.dirname, '../../../test/scenario/raft/node')

describe.each(readdirSync(directory).filter((name) => name.endsWith('.txt')))('%s', (file) => {
  const path = join(directory, file)
  const scenarios = readFileSync(path, 'utf8').trimEnd().split('\n\n')
  for (const [index, recorded] of scenarios.entries()) {
    const [title = '', ...lines] = recorded.split('\n')

    it(title.slice(2), () => {
      const node = new ScriptedNode()
      const happened = lines
        .filter((line) => !line.startsWith(' '))
        .map((line) => {
          const effects = node.execute(line.slice(2))
          return line.startsWith('$') ? line : `${line}\n  ${effects.join(' | ') || 'nothing'}`
        })
      scenarios[index] = [title, ...happened].join('\n')
      if (process.env['UPDATE'] === '1') writeFileSync(path, `${scenarios.join('\n\n')}\n`)
      else expect(scenarios[index]).toBe(recorded)
    })
  }
})
