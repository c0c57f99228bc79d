import type { Message } from '@millrace/consumer-client'

export type RawMessage = Pick<
  Message<Buffer | null, Buffer | null>,
  'topic' | 'partition' | 'key' | 'value' | 'headers'
> & { readonly offset: number; readonly timestamp: number }
