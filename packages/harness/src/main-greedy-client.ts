// The process of the run `shares` that asks as fast as it can.
import { serveCommands } from './process/rpc-child-process.ts'
import { GreedyClient, type GreedyCommand } from './runs/shares/greedy-client.ts'

const client = new GreedyClient()
serveCommands((order: GreedyCommand) => client.execute(order))
