/** The topics, users and arithmetic of a small bank, which its applications and their judge share. */
import { json, string, topic } from '@millrace/client'
import { SchemaRegistry } from '@millrace/schemas'
import { z } from 'zod'

export const PASSWORDS = {
  node: 'secret-of-the-nodes',
  admin: 'secret-of-the-admin',
  shop: 'secret-of-the-shop',
  bank: 'secret-of-the-bank',
  audit: 'secret-of-the-audit',
} as const

/** What the applications print, each as a line of JSON. */
export type BankEvent =
  | { readonly kind: 'resumed' | 'acknowledged'; readonly transfer: number }
  | { readonly kind: 'audited'; readonly partition: number; readonly offset: number }

const ACCOUNTS = 7
const registry = new SchemaRegistry()

export const entries = topic('entries', {
  key: string(),
  value: registry.json(z.object({ transfer: z.int(), cents: z.int() })),
})
export const totals = topic('totals', {
  key: string(),
  value: registry.json(z.object({ transfer: z.int(), balance: z.int() })),
})
/** A table. Its key `last` has the shop's last transfer. */
export const progress = topic('progress', { key: string(), value: json<number>() })

/** The two entries of a transfer. Transfers count from 1. */
export function entriesOf(transfer: number): { key: string; value: { transfer: number; cents: number } }[] {
  return [
    { key: `account-${transfer % ACCOUNTS}`, value: { transfer, cents: -transfer } },
    { key: `account-${(transfer + 3) % ACCOUNTS}`, value: { transfer, cents: transfer } },
  ]
}
