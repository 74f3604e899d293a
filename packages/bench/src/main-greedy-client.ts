// The greedy client process of the `shares` run, which sends requests as fast as it can.
import { serveCommands } from '@quorate/harness'
import { GreedyClient, type GreedyCommand } from './runs/fairness/greedy-client.ts'

const client = new GreedyClient()
serveCommands((order: GreedyCommand) => client.execute(order))
