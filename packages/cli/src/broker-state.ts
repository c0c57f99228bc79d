import type { BrokerDescription } from '@millrace/client'

/** The word for a broker in tables. */
export function brokerState({ isFenced, isDiskFull }: BrokerDescription): 'fenced' | 'full' | 'up' {
  if (isFenced) return 'fenced'
  return isDiskFull ? 'full' : 'up'
}
