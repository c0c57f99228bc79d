/**
 * Parses the command lines of the repository's scripts. `--help` prints the script's first comment and the defaults of
 * its options. An unknown option is reported in one line.
 */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { parseArgs, type ParseArgsConfig } from 'node:util'

/** The same exit code as in the simulator and the chaos harness, where 1 means that a bug was found. */
const WRONG_ARGUMENTS = 2

/** @param script its path. @returns what was asked for; ends the process when that was help, or makes no sense */
export function scriptArguments<T extends ParseArgsConfig>(
  script: string,
  config: T,
): ReturnType<typeof parseArgs<T>> {
  if (asksForHelp(process.argv.slice(2))) {
    console.log([headerOf(script), '', ...optionLines(config.options)].join('\n'))
    process.exit(0)
  }
  let parsed: ReturnType<typeof parseArgs<T>>
  try {
    parsed = parseArgs(config)
  } catch (error) {
    // Every error of parseArgs says what is wrong with an argument, and how to write it.
    return refuseArguments(script, (error as Error).message.split('. ')[0]!)
  }
  // No round at all would measure nothing, and look like a pass.
  const { rounds } = parsed.values as { rounds?: string }
  if (rounds !== undefined && !/^[1-9]\d*$/.test(rounds))
    refuseArguments(script, `--rounds takes a whole number from 1 on, not '${rounds}'`)
  return parsed
}

/** Says in one line what is wrong, and ends the process. */
export function refuseArguments(script: string, problem: string): never {
  console.error(`${basename(script)}: ${problem}. See --help`)
  process.exit(WRONG_ARGUMENTS)
}

export function asksForHelp(args: readonly string[]): boolean {
  const end = args.indexOf('--')
  return args.slice(0, end === -1 ? args.length : end).some((arg) => arg === '--help' || arg === '-h')
}

/** The comment that a script begins with. */
export function headerOf(script: string): string {
  const [, comment = ''] = /^(?:#!.*\n)?\/\*\*\n([\s\S]*?) \*\//.exec(readFileSync(script, 'utf8')) ?? []
  return comment.replaceAll(/^ \* ?/gm, '').trimEnd()
}

function optionLines(options: ParseArgsConfig['options'] = {}): string[] {
  const described = Object.entries(options).map(([name, { type, multiple, default: value }]) => {
    const isValue = type === 'string'
    const usual = value === undefined || value === false || value === '' || Array.isArray(value)
    return [
      `--${name}${isValue ? ' …' : ''}`,
      multiple ? 'any number of times' : usual ? '' : `default ${value}`,
    ]
  })
  const width = Math.max(...described.map(([name]) => name!.length))
  return ['Options:', ...described.map(([name, about]) => `  ${name!.padEnd(width)}  ${about}`.trimEnd())]
}
