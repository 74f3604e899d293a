// The process of the run `watch` that has most of the watchers.
import { serveCommands } from './process/rpc-child-process.ts'
import { WatcherPool, type WatcherCommand } from './runs/watch/watcher-pool.ts'

const audience = new WatcherPool()
serveCommands((order: WatcherCommand) => audience.execute(order))
