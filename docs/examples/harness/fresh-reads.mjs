// A workload that finds stale reads. Run with `--workload docs/examples/harness/fresh-reads.mjs`.
/** @type {import('@quorate/harness').Workload} */
export const workload = {
  name: 'fresh-reads',
  about: 'no read returns a value that was already replaced',
  start: async (context) => {
    let count = 0
    const anyKey = () => `fresh-${context.random.below(8)}`
    const write = ({ run }) => run({ f: 'set', key: anyKey(), argument: ++count })
    const writers = await context.repeat('writer', write)
    // A client that only reads has no reason to leave a leader that is cut off.
    const readers = await context.repeat('reader', ({ run }) => run({ f: 'get', key: anyKey() }))
    return {
      stop: async () => void (await Promise.all([writers.stop(), readers.stop()])),
      judge: async () => context.checkLinearizable(),
    }
  },
}
