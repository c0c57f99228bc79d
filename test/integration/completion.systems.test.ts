import { describe } from 'vitest'
import { findTool } from '../rig/tool.ts'
import { testCompletionIn } from './completion-cases.ts'

for (const shell of ['zsh', 'fish'] as const)
  describe.runIf(findTool(shell, shell) !== null)(`completion in ${shell}`, () => testCompletionIn(shell))
