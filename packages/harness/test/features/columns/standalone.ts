// An operator turns standalone mode on and off again. No key moves, and a FLUSHDB in between empties only the database that it names.
import { expect } from 'vitest'
import type { Column } from '../column.ts'

export const standalone: Column = {
  name: 'standalone mode',
  outcome: 'kept',
  run: async (scenario) => {
    const app = await scenario.start()
    await scenario.write(() => app)
    await expect(app.quorate('redis', '--standalone', 'on', '--yes')).rejects.toThrow('moves no keys')
    await app.quorate('redis', '--standalone', 'on', '--yes', '--force')
    // Database 5 is now database 21, which no row uses.
    const redis = app.redis(5)
    expect([await redis.msetnx('a', 1, 'b', 2), await redis.flushdb()]).toEqual([1, 'OK'])
    await redis.quit()
    await app.quorate('redis', '--standalone', 'off', '--yes', '--force')
    return () => app
  },
}
