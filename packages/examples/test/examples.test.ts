/** Each example does what its last lines say. */
import { describe, expect, it } from 'vitest'
import { volumeTest } from '../../../test/rig/volume.ts'
import { billing } from '../src/billing.ts'
import { broadcast } from '../src/broadcast.ts'
import { decoupling } from '../src/decoupling.ts'
import { peakShaving } from '../src/peak-shaving.ts'
import { sharing } from '../src/sharing.ts'
import { shop } from '../src/shop.ts'
import { unpaidOrders } from '../src/unpaid-orders.ts'

async function printed(example: (print: (line: string) => void) => Promise<void>): Promise<string> {
  const lines: string[] = []
  await example((line) => lines.push(line))
  return lines.join('\n')
}

describe('examples', () => {
  it("billing keeps a customer's order through retries, and charges the poison order after the redrive", async () => {
    const text = await printed(billing)
    const graces = text.match(/(?<=^ {26})\S #\d+/gm)
    expect(graces).toEqual(['↻ #2', '↻ #2', '✓ #2', '✓ #5', '✓ #8', '✓ #11'])
    expect(text).toMatch(/✗ #6[^]*Linus's order at offset 5: RangeError: no rate for CHF[^]*✓ #6/)
    expect(text).toContain('12 of 12 orders are charged, 0 twice.')
  })

  volumeTest("the shop's page shows an order, and then its one receipt", async () => {
    const text = await printed(shop)
    expect(text.match(/(?<=shows ").*(?=")/g)).toEqual(['placed', 'receipt sent'])
    expect(text.match(/sends the receipt/g)).toHaveLength(1)
  })

  it('peak shaving bills every order, after the burst', async () => {
    expect(await printed(peakShaving)).toMatch(/1000 orders arrived in[^]* 0 wait\nAll 1000 are billed/)
  })

  it('decoupling resumes at the order in hand, and sends no invoice twice', async () => {
    const text = await printed(decoupling)
    expect(text).toContain(
      'The service died at order 100: the mail server refused the connection. 100 invoices are out.',
    )
    expect(text).toContain('resumed at order 100.\n300 of 300 orders have an invoice, 0 have two.')
  })

  it('broadcast shows all departments the same', async () => {
    expect(await printed(broadcast)).toContain('All three have seen the same.')
  })

  it('sharing gives each record to one member', async () => {
    expect(await printed(sharing)).toContain('900 of 900 images have one, 0 were made twice.')
  })

  volumeTest('unpaid orders cancels only the order without a payment, after a restart', async () => {
    const text = await printed(unpaidOrders)
    expect(
      text
        .match(/^ .*/gm)
        .map((line) => line.trim().replace(/ +/, ' '))
        .sort(),
    ).toEqual([
      'Ada paid: ship it',
      'Grace paid: ship it',
      'Linus not paid in time: cancelled',
      'Linus paid too late: refund it',
    ])
  })
})
