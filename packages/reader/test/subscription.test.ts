import { expect, it } from 'vitest'
import { parseSubscription } from '../src/subscription.ts'

const OWN = ['eu.orders', 'print.jobs.new', 'pump.control', 'retry.mail.jobs.5000']
const OF_WORKERS = ['retry.mailer.jobs.eu.orders', 'retry.mailer.control']

it.each([
  [/\.orders$/, ['eu.orders']],
  [/\.jobs\./, ['print.jobs.new', 'retry.mail.jobs.5000']],
  [/control/, ['pump.control']],
  [/.*/, OWN],
  [/^retry\.mailer\./, OF_WORKERS],
])(
  "%s matches a worker's job retry and control topics only if it asks for retry topics",
  (given, expected) => {
    const { pattern } = parseSubscription('run', given)
    expect([...OWN, ...OF_WORKERS].filter(pattern)).toEqual(expected)
  },
)
