// Preloaded before a tracer: refuses every connection but to ALLOWED_PORTS on 127.0.0.1, every datagram and every look-up.
const dgram = require('node:dgram')
const dns = require('node:dns')
const { writeSync } = require('node:fs')
const net = require('node:net')

const ports = new Set(process.env.ALLOWED_PORTS.split(','))

function refuse(what) {
  // A tracer may swallow the error, so the test reads this line.
  writeSync(2, `REFUSED ${what}\n`)
  throw new Error(`the test refuses ${what}`)
}

const { connect } = net.Socket.prototype
net.Socket.prototype.connect = function (...args) {
  const [first, second] = args.flat()
  const { host, port, path } = typeof first === 'object' ? first : { port: first, host: second }
  if (path || host !== '127.0.0.1' || !ports.has(String(port)))
    refuse(`a connection to ${path || `${host}:${port}`}`)
  return connect.apply(this, args)
}
for (const name of ['bind', 'connect', 'send']) dgram.Socket.prototype[name] = () => refuse('a datagram')
for (const owner of [dns, dns.promises, dns.Resolver.prototype, dns.promises.Resolver.prototype])
  for (const name of Object.getOwnPropertyNames(owner).filter((each) =>
    /^(lookup|resolve|reverse)/.test(each),
  ))
    owner[name] = (host) => refuse(`a look-up of ${host}`)
require('node:module').syncBuiltinESMExports()
