// The process of the run `shares` that asks as fast as it can.
import { takeOrders } from './process/ordered-process.ts'
import { GreedyClient, type GreedyOrder } from './runs/shares/greedy-client.ts'

const client = new GreedyClient()
takeOrders((order: GreedyOrder) => client.execute(order))
