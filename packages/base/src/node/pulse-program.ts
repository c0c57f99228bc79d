/**
 * What the thread of `pulse.ts` runs. It is a string, because bundlers and Jest would lose a file of its own: plain CommonJS that
 * can import nothing of ours. That is why it has a short login of its own, beside the clients' in `client/src/security`.
 */
import { SERVER_NAME } from './server-name.ts'

/** SaslHandshake v1, then SaslAuthenticate v0. Any refusal throws: the busy thread finds the reason when it is back. */
const LOGIN = `
function sized(width, content) {
  const bytes = Buffer.concat([Buffer.alloc(width), Buffer.from(content)])
  bytes.writeUIntBE(bytes.length - width, 0, width)
  return bytes
}
// Resolves with the answer's fields behind its error code.
async function ask(socket, apiKey, version, body) {
  const header = Buffer.from([0, apiKey, 0, version, 0, 0, 0, 0])
  socket.write(sized(4, Buffer.concat([header, sized(2, 'millrace'), body])))
  let answer = Buffer.alloc(0)
  for await (const [chunk] of require('node:events').on(socket, 'data', { close: ['close'] })) {
    answer = Buffer.concat([answer, chunk])
    if (answer.length >= 4 && answer.length >= 4 + Math.min(answer.readInt32BE(0), 65536)) break
  }
  if (answer.readInt16BE(8) !== 0) throw new Error('refused')
  return answer.subarray(10)
}
async function logIn(socket, login) {
  await ask(socket, 17, 1, sized(2, login.mechanism))
  const exchange = async (message) => {
    const fields = await ask(socket, 36, 0, sized(4, message))
    return fields.toString('utf8', 2 + Math.max(0, fields.readInt16BE(0)) + 4)
  }
  await ('hash' in login ? scram(login, exchange) : exchange(login.message))
}
async function scram({ hash, name, password }, exchange) {
  const crypto = require('node:crypto')
  const hmac = (key, text) => crypto.createHmac(hash, key).update(text).digest()
  const nonce = crypto.randomBytes(24).toString('hex')
  const first = 'n=' + name + ',r=' + nonce
  const challenge = await exchange('n,,' + first)
  const [nonces, salt, rounds] = challenge.split(',').map((field) => field.slice(2))
  if (!nonces.startsWith(nonce) || !(rounds >= 4096 && rounds <= 1e6)) throw new Error('bad challenge')
  const salted = crypto.pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(rounds), hash === 'sha256' ? 32 : 64, hash)
  const final = 'c=biws,r=' + nonces
  const transcript = [first, challenge, final].join()
  const key = hmac(salted, 'Client Key')
  const signature = hmac(crypto.createHash(hash).update(key).digest(), transcript)
  const verdict = await exchange(final + ',p=' + key.map((byte, at) => byte ^ signature[at]).toString('base64'))
  if (!verdict.startsWith('v=' + hmac(hmac(salted, 'Server Key'), transcript).toString('base64'))) throw new Error('bad proof')
}
`

export const PULSE_PROGRAM = `
const { parentPort } = require('node:worker_threads')
const net = require('node:net')
const pulses = new Map()
parentPort.on('message', ({ id, task, beats }) => {
  const known = pulses.get(id)
  if (known !== undefined) end(known)
  pulses.delete(id)
  if (task !== null) pulses.set(id, begin(task, beats))
})
function end(pulse) {
  clearInterval(pulse.timer)
  if (pulse.socket !== null) pulse.socket.destroy()
}
function begin(task, beats) {
  const { frame, intervalMs, lastsMs } = task
  const pulse = { socket: null, isReady: false, timer: null }
  let seen = Atomics.load(beats, 0)
  let quietMs = 0
  pulse.timer = setInterval(() => {
    const now = Atomics.load(beats, 0)
    quietMs = now === seen ? quietMs + intervalMs : 0
    seen = now
    // One interval may fall between two beats.
    if (quietMs < 2 * intervalMs || quietMs > lastsMs) {
      if (pulse.socket !== null) pulse.socket.destroy()
      return
    }
    if (pulse.socket === null) open(pulse, task)
    else if (pulse.isReady) pulse.socket.write(frame)
  }, intervalMs)
  return pulse
}
function open(pulse, { endpoint, tls, login, frame }) {
  const socket = dial(endpoint, tls)
  pulse.socket = socket
  pulse.isReady = false
  // The busy thread finds out what is answered. The next beat replaces a connection that broke, or whose session ended.
  socket.on('data', () => {}).on('error', () => socket.destroy())
  socket.on('close', () => { if (pulse.socket === socket) pulse.socket = null })
  socket.once(tls === undefined ? 'connect' : 'secureConnect', async () => {
    try {
      if (login !== undefined) await logIn(socket, login)
      pulse.isReady = true
      socket.write(frame)
    } catch (error) {
      socket.destroy(error)
    }
  })
}
function dial({ host, port }, options) {
  // Node's 250 ms for each address of a name are too short for a broker that is far away.
  const address = { host, port, autoSelectFamilyAttemptTimeout: 1500 }
  if (options === undefined) return net.connect(address)
  const tls = require('node:tls')
  const name = options.servername ?? host
  return tls.connect({
    rejectUnauthorized: true,
    ...options,
    ...address,
    servername: ${String(SERVER_NAME)}.test(name) ? name : undefined,
    checkServerIdentity: (_host, certificate) => (options.checkHostname === false ? undefined : tls.checkServerIdentity(name, certificate)),
  })
}
${LOGIN}`
