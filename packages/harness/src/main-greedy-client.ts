// The greedy client process of the `shares` run, which sends requests as fast as it can.
import { serveCommands } from './process/rpc-child-process.ts'
import { GreedyClient, type GreedyCommand } from './runs/shares/greedy-client.ts'

const client = new GreedyClient()
serveCommands((order: GreedyCommand) => client.execute(order))
