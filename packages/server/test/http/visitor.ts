/** Talks to a node's HTTP listener as the dashboard's page does, without a browser. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import http, { type IncomingMessage } from 'node:http'
import https from 'node:https'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import type { ClusterUpdate } from '../../../dashboard/src/shared/cluster-view.ts'
import { CA } from '../security/secured-node.ts'

export class Visitor {
  readonly url: string
  cookie = ''
  key = '1'
  /** The last `Set-Cookie`. */
  setCookie = ''

  constructor(url: string) {
    this.url = url
  }

  async open(path: string, body?: object, more: object = {}): Promise<IncomingMessage> {
    const headers = { 'x-millrace-dashboard': this.key, cookie: this.cookie, origin: this.url, ...more }
    const options = {
      method: body === undefined ? 'GET' : 'POST',
      headers,
      agent: false,
      ca: readFileSync(CA),
    }
    const request = (this.url.startsWith('https') ? https : http).request(this.url + path, options)
    const [response] = (await once(request.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
    return response
  }

  async ask(path: string, body?: object, headers: object = {}): Promise<[number, string]> {
    const response = await this.open(path, body, headers)
    this.setCookie = response.headers['set-cookie']?.[0] ?? this.setCookie
    return [response.statusCode!, (await text(response)).trim()]
  }

  async logIn(login: object): Promise<[number, string]> {
    const [status, body] = await this.ask('/dashboard/login', login)
    if (status === 200) [this.cookie, this.key] = [this.setCookie.split(';')[0]!, JSON.parse(body).key]
    return [status, body]
  }

  /** The updates from a new stream, until one satisfies `isLast`. */
  async watch(isLast = ({ cluster }: ClusterUpdate) => cluster.isComplete): Promise<ClusterUpdate[]> {
    const response = await this.open('/dashboard/cluster')
    const updates: ClusterUpdate[] = []
    for await (const line of createInterface(response)) {
      updates.push(JSON.parse(line))
      if (isLast(updates.at(-1)!)) break
    }
    response.on('error', () => {}).destroy()
    return updates
  }
}
