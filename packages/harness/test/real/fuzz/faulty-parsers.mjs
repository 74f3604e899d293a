// Controls for the fuzzer: parsers that fail at input 2 of seed 1, each in another way.
import { FuzzRandom } from '../../../src/real/fuzz/fuzz-random.ts'

const kept = []

const faults = {
  slow: () => {
    for (;;);
  },
  blocking: () => {
    const start = process.cpuUsage()
    while (process.cpuUsage(start).user < 300_000);
  },
  greedy: () => {
    for (;;) kept.push(Buffer.alloc(1_048_576, 1))
  },
  crashing: () => process.kill(process.pid, 'SIGKILL'),
  throwing: () => JSON.parse('null').length,
  silent: () => new Promise(() => {}),
}

export const targets = Object.entries(faults).map(([name, fault]) => ({
  name,
  isInNode: true,
  open: async () => (random) => {
    const bytes = Buffer.from(random.bytes(4))
    const feed = async () => {
      if (bytes.equals(new FuzzRandom(1, `${name}/2`, 0).bytes(4))) await fault()
      return 'accepted'
    }
    return { bytes, feed }
  },
}))
