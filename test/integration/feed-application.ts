/** A web application with a live feed of `orders`. The cookie names the user. Arguments: the bootstrap address and the port. */
import { createServer } from 'node:http'
import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { Feed } from '@millrace/feed'
import { PATIENT_CLIENT } from '../rig/patient-settings.ts'

const [bootstrap, port] = process.argv.slice(2)
const consumer = new Consumer({ bootstrap, ...PATIENT_CLIENT })
const feed = new Feed(consumer, topic('orders', { key: string(), value: json() }), { responseMs: 3000 })

const server = createServer((request, response) => {
  const user = /user=(\w+)/.exec(request.headers.cookie ?? '')?.[1]
  if (user === undefined) response.writeHead(401).end()
  else void feed.serve(request, response, { key: user })
})
server.listen(Number(port), '127.0.0.1', () => process.send('ready'))

// The process must then exit by itself.
process.once('disconnect', () => void feed.close().then(() => (server.close(), consumer.close())))
