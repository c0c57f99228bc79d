/**
 * Decoupling: the invoice service dies in the middle of its work, and the shop goes on selling. When the service is
 * back, it resumes at the order that it was processing.
 */
import { Consumer, int32, Producer, string, topic } from 'millrace'
import { exampleCluster } from './cluster.ts'

const ORDERS = 300
const CRASHES_AT = 100

export async function decoupling(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const group = cluster.groupName('invoices')
  const orders = topic(await cluster.createTopic('orders', 1), { key: string(), value: int32() })
  const invoiced: number[] = []
  let hasCrashed = false

  const sendInvoices = async (untilOrder: number): Promise<void> => {
    await using consumer = new Consumer({ bootstrap, group })
    const invoice = ({ value: order }: { value: number }): void => {
      if (order === CRASHES_AT && !hasCrashed) {
        hasCrashed = true
        throw new Error('the mail server refused the connection')
      }
      invoiced.push(order)
      if (order === untilOrder) void run.close()
    }
    // Without retries, the first error stops the run.
    const run = consumer.run(orders, invoice, { retry: { attempts: 1 } })
    await run.done
  }

  await using producer = new Producer({ bootstrap })
  const sell = (from: number, to: number): Promise<unknown> =>
    producer.sendMany(
      orders,
      Array.from({ length: to - from }, (_, index) => ({ key: 'shop', value: from + index })),
    )

  await sell(0, ORDERS / 2)
  await sendInvoices(ORDERS).catch((error: Error) =>
    print(
      `The service died at order ${CRASHES_AT}: ${(error.cause as Error).message}. ${invoiced.length} invoices are out.`,
    ),
  )
  await sell(ORDERS / 2, ORDERS)
  print(`The shop has sold on meanwhile: ${ORDERS} orders are in the log.`)
  await sendInvoices(ORDERS - 1)
  const [resumedAt] = invoiced.slice(CRASHES_AT)
  print(`Back again, the service resumed at order ${resumedAt}.`)
  print(
    `${new Set(invoiced).size} of ${ORDERS} orders have an invoice, ${invoiced.length - ORDERS} have two.`,
  )
}

if (import.meta.main) await decoupling()
