import { MessageChannel } from 'node:worker_threads'
import { platform } from '@millrace/base/node/platform'
import { afterEach, expect, it, vi } from 'vitest'
import { threadPort } from '../../src/node/thread-port.ts'

afterEach(() => vi.restoreAllMocks())

it.each([false, true])(
  'a port delivers its messages and then its end; scansThreadMessages: %s',
  async (scans) => {
    vi.spyOn(platform, 'scansThreadMessages', 'get').mockReturnValue(scans)
    const { port1, port2 } = new MessageChannel()
    const received: unknown[] = []
    port1.postMessage(['tea'])
    port1.close()
    await new Promise<void>((closed) => threadPort(port2).listen((message) => received.push(message), closed))
    expect(received).toEqual([['tea']])
  },
)
