import type { BrokerDescription } from '@millrace/client'

/** A broker's state, as tables show it. */
export function brokerState({ isFenced, isDiskFull }: BrokerDescription): 'fenced' | 'full' | 'up' {
  if (isFenced) return 'fenced'
  return isDiskFull ? 'full' : 'up'
}
