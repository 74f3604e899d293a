// The child process that hosts most of the watchers in the `watch` run.
import { serveCommands } from '@quorate/harness'
import { WatcherPool, type WatcherCommand } from './runs/watch/watcher-pool.ts'

const audience = new WatcherPool()
serveCommands((order: WatcherCommand) => audience.execute(order))
