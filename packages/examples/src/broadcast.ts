/**
 * Broadcast: every department reads the whole stream of sales, each in its own group. A department that is added later
 * starts at the beginning, and nothing has to be sent again.
 */
import { Consumer, json, Producer, string, topic } from 'millrace'
import { exampleCluster } from './cluster.ts'

const SALES = 500

export async function broadcast(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const sales = topic(await cluster.createTopic('sales', 3), {
    key: string(),
    value: json<{ item: string; price: number }>(),
  })

  const read = async (department: string): Promise<number> => {
    await using consumer = new Consumer({ bootstrap, group: cluster.groupName(department) })
    let count = 0
    let revenue = 0
    const run = consumer.run(sales, ({ value }) => {
      revenue += value.price
      if (++count === SALES) void run.close()
    })
    await run.done
    print(`${department.padEnd(10)} ${count} sales, ${revenue.toLocaleString('en-US')} in all`)
    return revenue
  }

  await using producer = new Producer({ bootstrap })
  const sold = Array.from({ length: SALES }, (_, id) => ({
    key: `shop-${id % 7}`,
    value: { item: `item-${id % 40}`, price: 5 + ((id * 37) % 95) },
  }))
  const selling = producer.sendMany(sales, sold)
  const revenues = await Promise.all([read('billing'), read('warehouse')])
  await selling
  print('A month later, the auditors come:')
  revenues.push(await read('audit'))
  print(new Set(revenues).size === 1 ? 'All three have seen the same.' : 'They disagree!')
}

if (import.meta.main) await broadcast()
