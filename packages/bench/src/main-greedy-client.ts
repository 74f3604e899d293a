// The greedy client process of the fairness benchmark (`run shares`). It sends requests as fast as it can.
import { serveCommands } from '@quorate/harness'
import { GreedyClient, type GreedyCommand } from './runs/fairness/greedy-client.ts'

const client = new GreedyClient()
serveCommands((order: GreedyCommand) => client.execute(order))
