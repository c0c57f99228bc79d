/** This entry point loads no third-party library. Each schema format has its own entry point. */
export { InvalidSchemaError, formatIncompatibility } from './schema-format.ts'
export type { Misreading, SchemaFormat } from './schema-format.ts'
export { ExactNumber, isJsonObject, ownValue, parseJson, printJson, setOwnValue } from './json-text.ts'
export type { JsonObject, JsonParseOptions, JsonValue } from './json-text.ts'
export { loadFormat } from './load-format.ts'
export { formatTask } from './format-task.job.ts'
export { WorkBudget } from './work-budget.ts'
