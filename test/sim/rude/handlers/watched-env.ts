/** An `Env` that knows which timers and connections its user still has. */
import type { ConnEvents, Env, TimerId } from '@millrace/base'

export interface WatchedEnv {
  readonly env: Env
  /** Their delays. */
  readonly timers: ReadonlyMap<TimerId, number>
  readonly connections: ReadonlySet<ConnEvents>
}

export function watchedEnv(env: Env): WatchedEnv {
  const open = new Map<TimerId, number>()
  const connections = new Set<ConnEvents>()
  const timers: Env['timers'] = {
    after(delayMs, callback) {
      const timer: TimerId = env.timers.after(delayMs, () => {
        open.delete(timer)
        callback()
      })
      open.set(timer, delayMs)
      return timer
    },
    cancel(timer) {
      open.delete(timer)
      env.timers.cancel(timer)
    },
    endOfTurn: (callback) => env.timers.endOfTurn(callback),
  }
  const net: Env['net'] = {
    listen: (options, handlers) => env.net.listen(options, handlers),
    dial(endpoint, events) {
      const onClose = events.onClose.bind(events)
      events.onClose = (reason, detail) => {
        connections.delete(events)
        onClose(reason, detail)
      }
      connections.add(events)
      return env.net.dial(endpoint, events)
    },
  }
  return { env: { ...env, timers, net }, timers: open, connections }
}
