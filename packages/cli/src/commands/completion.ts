import { Argument } from 'commander'
import { COMPLETION_SCRIPTS, type Shell } from '../completion/completion-scripts.ts'
import { defineCommand } from '../program/command.ts'

export default defineCommand<object>({
  examples: [
    `echo 'eval "$(millrace completion bash)"' >> ~/.bashrc`,
    `echo 'eval "$(millrace completion zsh)"' >> ~/.zshrc`,
    'millrace completion fish > ~/.config/fish/completions/millrace.fish',
  ],

  configure(command) {
    command
      .addArgument(
        new Argument('<shell>', 'the shell to complete in').choices(Object.keys(COMPLETION_SCRIPTS)),
      )
      .addHelpText(
        'after',
        `
The script asks the installed millrace at each Tab, so it stays right after an upgrade. Topic and group names come from the cluster that the line's --bootstrap or --config names, or else the environment. If that cluster does not respond, no names are offered.`,
      )
  },

  async run({ args: [shell], output }) {
    const script = COMPLETION_SCRIPTS[shell as Shell]
    output.printResult({ shell, script }, () => script)
  },
})
