/** What can be checked of the GitHub Actions workflows without running them. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { root } from '../rig/broker-process.ts'
import { condaProgram } from '../rig/conda.ts'
import { runTool } from '../rig/tool.ts'

const WORKFLOWS = join(root, '.github/workflows')
const read = (name: string): string => readFileSync(join(WORKFLOWS, name), 'utf8')

it.each(readdirSync(WORKFLOWS))('actionlint finds no mistake in %s', async (name) => {
  const { code, stdout, stderr } = await runTool(condaProgram('actionlint', 'actionlint', '1.7.12'), [
    join(WORKFLOWS, name),
  ])
  expect({ code, output: stdout.toString() + stderr }).toEqual({ code: 0, output: '' })
})

it("platforms.yml runs each of the README's commands", () => {
  const commands = readFileSync(join(root, 'README.md'), 'utf8').match(/^npx -y pnpm[^#\n]+/gm)!
  for (const command of commands) expect(read('platforms.yml')).toContain(`run: ${command.trim()}\n`)
})

it('release.yml publishes without a secret after its check, and only that job gets an OIDC token', () => {
  const { permissions, jobs } = parse(read('release.yml'))
  expect([permissions, jobs.check.permissions, jobs.publish.permissions]).toEqual([
    {},
    { contents: 'read' },
    { contents: 'read', 'id-token': 'write' },
  ])
  expect(jobs.publish.needs).toBe('check')
  expect(jobs.publish.steps.at(-1).run).toMatch(/ release --trusted-publishing --provenance$/)
  expect(read('release.yml')).not.toContain('secrets.')
})
