/** Finds the options `-Dname=value` that Kafka's start script and the JVM take from the environment. */
import { type Environment, variablesWithPrefix } from './environment.ts'

export const JAAS_PROPERTY = 'java.security.auth.login.config'

/** In the order of Java's command line, where the last option wins. */
const VARIABLES = [
  'JAVA_TOOL_OPTIONS',
  'JDK_JAVA_OPTIONS',
  'KAFKA_HEAP_OPTS',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_JMX_OPTS',
  'KAFKA_LOG4J_OPTS',
  'KAFKA_OPTS',
  'EXTRA_ARGS',
  '_JAVA_OPTIONS',
]
/** An env file may leave quotes around the whole variable, so a bare value ends at a quote. */
const PROPERTY = /(?<![^\s"'])-D([\w.-]+)(?:=(=?)(?:"([^"]*)"|'([^']*)'|([^\s"']*)))?/g

export interface JavaProperty {
  readonly value: string
  readonly origin: string
}

export function javaProperties(environment: Environment): Map<string, JavaProperty> {
  const variables = new Map(variablesWithPrefix(environment, ''))
  const properties = new Map<string, JavaProperty>()
  for (const variable of VARIABLES) {
    const origin = `environment variable ${variable}`
    for (const [, name, equals = '', double, single, bare] of variables.get(variable)?.matchAll(PROPERTY) ??
      [])
      properties.set(name!, { value: equals + (double ?? single ?? bare ?? ''), origin })
  }
  return properties
}
