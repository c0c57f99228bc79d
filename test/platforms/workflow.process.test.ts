/** What can be checked of the GitHub Actions workflow without running it. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../rig/broker-process.ts'
import { condaProgram } from '../rig/conda.ts'
import { runTool } from '../rig/tool.ts'

const WORKFLOW = join(root, '.github/workflows/platforms.yml')

it('actionlint finds no mistake in the workflow', async () => {
  const { code, stdout, stderr } = await runTool(condaProgram('actionlint', 'actionlint', '1.7.12'), [
    WORKFLOW,
  ])
  expect({ code, output: stdout.toString() + stderr }).toEqual({ code: 0, output: '' })
})

it("the workflow runs each of the README's commands", () => {
  const commands = readFileSync(join(root, 'README.md'), 'utf8').match(/^npx -y pnpm[^#\n]+/gm)!
  for (const command of commands) expect(readFileSync(WORKFLOW, 'utf8')).toContain(`run: ${command.trim()}\n`)
})
