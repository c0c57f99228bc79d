/** Requests to the server. Each carries the header that pages of other sites can't send. */
import type { Refusal } from '../shared/record-view.ts'

const HEADERS = { 'x-millrace-dashboard': '1' }

/** @throws Error with the server's message */
export async function ask<Answer>(path: string, body?: object, signal?: AbortSignal): Promise<Answer> {
  const response = await send(path, body, signal)
  return (await response.json()) as Answer
}

/**
 * Calls `onLine` for each line of a streaming response, until the server or the signal ends it. Reading waits for
 * `onLine`, which slows the server down to match.
 */
export async function follow<Line>(
  path: string,
  body: object | undefined,
  signal: AbortSignal,
  onLine: (line: Line) => void,
): Promise<void> {
  const response = await send(path, body, signal)
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const lines = (rest + part.value).split('\n')
    rest = lines.pop()!
    for (const line of lines) onLine(JSON.parse(line) as Line)
  }
}

async function send(
  path: string,
  body: object | undefined,
  signal: AbortSignal | undefined,
): Promise<Response> {
  const response = await fetch(path, {
    method: body === undefined ? 'GET' : 'POST',
    headers: HEADERS,
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    ...(signal === undefined ? {} : { signal }),
  })
  if (response.ok) return response
  const refusal = (await response.json().catch(() => null)) as Refusal | null
  throw new Error(refusal?.error ?? `the server answered ${response.status}`)
}
