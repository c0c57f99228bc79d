/** Node's `MessagePort` as a `Port`. */
import type { MessagePort } from 'node:worker_threads'
import { platform } from '@millrace/base/node/platform'
import type { Port } from '../thread/port.ts'

export function threadPort(port: MessagePort): Port {
  return {
    post: (message, transfer) => port.postMessage(message, transfer),
    listen(onMessage, onClose) {
      if (platform.scansThreadMessages) {
        port.addEventListener('message', (event) => onMessage((event as MessageEvent).data))
        port.addEventListener('close', onClose, { once: true })
        port.start()
      } else {
        port.on('message', onMessage)
        port.once('close', onClose)
      }
    },
    close: () => port.close(),
  }
}
