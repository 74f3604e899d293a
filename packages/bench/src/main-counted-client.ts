// The client process of the run `counts`.
import { serveCommands } from '@quorate/harness'
import { enableCounting } from './profile/counter.ts'

await enableCounting()
// The clients are imported only now, so that V8 counts all their calls.
const operations = import('./runs/counts/operations.ts')
serveCommands(async (command) => (await operations).execute(command))
