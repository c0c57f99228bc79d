/** The application's `@EventPattern` handlers: which topics they need, and which of them get a message. */
import { isUtf8 } from 'node:buffer'
import { inspect } from 'node:util'
import { isRegExp } from 'node:util/types'
import { ConfigError, json, SerdeError } from '@millrace/client'
import type { Topic } from '@millrace/client'
import type { Message } from '@millrace/consumer-client'
import type { MessageHandler } from '@nestjs/microservices'

type TypedTopic = Topic<unknown, unknown, never, never>
type Pattern = string | RegExp | TypedTopic

export interface HandlerRegistration {
  readonly pattern: unknown
  readonly handler: MessageHandler
  readonly isEventHandler: boolean
  readonly extras: object
}

export interface HandlerCall {
  readonly handler: MessageHandler
  readonly payload: unknown
}

const untypedJson = json()
const RUN_OPTIONS = ['concurrency', 'order', 'retry', 'onFailure', 'timeoutMs', 'rateLimit', 'breaker']

export class HandlerTable {
  /** The topics and patterns that the consumer subscribes to. */
  readonly topics: readonly Pattern[]
  readonly #entries: readonly { readonly pattern: Pattern; readonly handler: MessageHandler }[]

  /** @throws ConfigError for a handler that this transport can't serve */
  constructor(registrations: readonly HandlerRegistration[]) {
    if (registrations.length === 0)
      throw new ConfigError(
        "MillraceTransport has no handler: put @EventPattern('orders') on a method of a controller, and list the controller in a module",
      )
    this.#entries = registrations.map((each) => ({ pattern: validatePattern(each), handler: each.handler }))
    const topics = new Map<string | RegExp, Pattern>()
    for (const { pattern } of this.#entries) {
      const name = isTypedTopic(pattern) ? pattern.name : pattern
      const known = topics.get(name)
      if (!isTypedTopic(known)) topics.set(name, pattern)
      else if (isTypedTopic(pattern) && pattern !== known)
        throw new ConfigError(
          `handlers use two declarations of the topic ${known.name}: call topic() once, and share its result`,
        )
    }
    this.topics = [...topics.values()]
  }

  /** Decodes the payload for each matching handler up front, so that no handler runs if decoding fails. @throws SerdeError */
  prepareCalls(message: Message<unknown, unknown>): HandlerCall[] {
    return this.#entries
      .filter(({ pattern }) => matchesTopic(pattern, message.topic))
      .map(({ pattern, handler }) => ({
        handler,
        payload: isTypedTopic(pattern) ? message.value : decodeUntypedPayload(message),
      }))
  }
}

function validatePattern({ pattern, isEventHandler, extras }: HandlerRegistration): Pattern {
  const shown = inspect(isTypedTopic(pattern) ? pattern.name : pattern, { breakLength: Infinity })
  if (!isEventHandler)
    throw new ConfigError(
      `MillraceTransport sends no replies, so it can't serve @MessagePattern(${shown}). Use @EventPattern, or bind the handler to another transport: @MessagePattern(${shown}, Transport.KAFKA)`,
    )
  if (typeof pattern !== 'string' && !isRegExp(pattern) && !isTypedTopic(pattern))
    throw new ConfigError(
      `@EventPattern(${shown}) names no topic: pass a name, a RegExp or a topic(), or bind the handler to another transport`,
    )
  const option = RUN_OPTIONS.find((name) => name in extras)
  if (option !== undefined)
    throw new ConfigError(
      `@EventPattern(${shown}) can't have its own ${option}: set it in the transport's options, as run: { ${option} }`,
    )
  return pattern
}

function isTypedTopic(pattern: unknown): pattern is TypedTopic {
  const { name, value } = (pattern ?? {}) as Partial<TypedTopic>
  return typeof name === 'string' && typeof value?.decode === 'function'
}

function matchesTopic(pattern: Pattern, topic: string): boolean {
  if (typeof pattern === 'string') return pattern === topic
  return isRegExp(pattern) ? topic.search(pattern) >= 0 : pattern.name === topic
}

/** Decodes a payload as NestJS's Kafka transport does. A first byte of 0 marks a schema registry's format. */
function decodeUntypedPayload({ raw, topic, partition, offset }: Message<unknown, unknown>): unknown {
  const stored = raw.value
  if (stored === null) return null
  if (stored[0] === 0 || !isUtf8(stored)) return Buffer.from(stored)
  const text = stored.toString()
  if (!/^\s*[[{]/.test(text)) return text
  try {
    return untypedJson.decode(stored)
  } catch (error) {
    // Not JSON after all: plain text may also begin with a bracket.
    if ((error as Error).name === 'SyntaxError') return text
    throw new SerdeError('decode', `value of ${topic}-${partition} at offset ${offset}`, error)
  }
}
