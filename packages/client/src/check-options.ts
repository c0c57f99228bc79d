/** Applies an option table (base/src/option-table.ts) to the options of a call. */
import { applyDefaults, findOptionProblem } from '@millrace/base'
import type { AnyOptionTable, ForeignNames, OptionValues } from '@millrace/base'
import { ConfigError } from './errors.ts'

/**
 * @param what the class or method that takes the options, such as `Producer` or `subscribe`
 * @throws ConfigError for an unknown name or an invalid value, at any depth
 */
export function checkOptions(
  what: string,
  table: AnyOptionTable,
  options: unknown,
  foreign?: ForeignNames,
): void {
  const problem = findOptionProblem(what, table, options, foreign)
  if (problem !== null) throw new ConfigError(problem)
}

/** Calls `checkOptions`. @returns the options that have a default, each with its given value or that default */
export function resolveOptions<Table extends AnyOptionTable, Options extends object>(
  what: string,
  table: Table,
  options: Options | undefined,
  foreign?: ForeignNames,
): OptionValues<Table, Options> {
  checkOptions(what, table, options, foreign)
  return applyDefaults(table, options)
}
