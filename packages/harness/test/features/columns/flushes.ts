// A Redis client empties its database 0, or all databases, at either port.
import type { Column } from '../column.ts'

function flush(command: 'FLUSHDB' | 'FLUSHALL', port: 'plain' | 'cluster', deletes: RegExp): Column {
  return {
    name: `${command} at the ${port} port`,
    outcome: 'kept',
    deletes,
    run: async (scenario) => {
      const app = await scenario.start()
      await scenario.write(() => app)
      await app.redis(port === 'plain' ? 16 : 0).call(command)
      return () => app
    },
  }
}

export const flushDatabase: Column = flush('FLUSHDB', 'plain', /^Redis database 16\b/)

export const otherFlushes: readonly Column[] = [
  flush('FLUSHALL', 'plain', /^Redis database (?:16|31)\b/),
  flush('FLUSHDB', 'cluster', /^Redis (?!database [1-9])/),
  flush('FLUSHALL', 'cluster', /^(?!Redis database (?:16|31)\b)/),
]
