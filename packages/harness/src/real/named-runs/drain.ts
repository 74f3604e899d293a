// Moves every shard off a node of a simulated cluster, and prints how many bytes of shard maps a busy client receives.
import { checkRun } from '../command-line/check-run.ts'
import { count } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { printLine } from '../../shared/command-line/output.ts'

export const simulatedDrain: NamedRun = checkRun({
  name: 'drain',
  about: 'simulate draining a node, and measure the shard map traffic to a busy client',
  flags: { shards: count('number of shards', 256), seed: count('the seed of the simulation', 1, 0) },
  check: async ({ shards, seed }) => {
    // Imported lazily, because the simulator pulls in the whole node, which every other run would otherwise have to load too.
    const { DrainScenario } = await import('../../simulator/seed/drain.ts')
    const drain = new DrainScenario(shards, seed)
    await drain.start()
    const cache = await drain.connect('c1')
    await drain.world.time.until(drain.use(cache), 600_000)
    const before = drain.mapsOf('c1')
    let moved = false
    const using = drain.use(cache, () => moved)
    const tookMs = await drain.move()
    moved = true
    const { operations, slowestMs, failures } = await drain.world.time.until(using, 600_000)
    const { welcomes, pushes, bytes } = drain.mapsOf('c1')
    printLine(
      `${shards} shards drained in ${(tookMs / 1_000).toFixed(1)} s: ${((bytes - before.bytes) / 1e6).toFixed(1)} MB of shard maps sent to a client, ` +
        `in ${pushes - before.pushes} pushes by 4 nodes and ${welcomes - before.welcomes} new connections`,
    )
    printLine(
      `${operations} operations, ${failures.length} failed, the slowest took ${slowestMs.toFixed(0)} ms`,
    )
    return failures
  },
})
