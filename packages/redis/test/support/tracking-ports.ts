// Connections whose replies and pushes a test reads as one line of words, at a cluster of real nodes in virtual time.
import { expect } from 'vitest'
import { type NodePortOptions, startNodes } from './node-ports.ts'

export async function startTrackingNodes(...args: Parameters<typeof startNodes>) {
  const { cluster, open: openPort } = await startNodes(...args)
  const open = async (options: NodePortOptions = {}) => {
    const port = await openPort(options)
    /** Leaves out the lengths of lists, and the name of the invalidation push. `>` marks a push, and `_` is null. */
    const ask = async (...commands: string[]): Promise<string> =>
      (await port.ask(...commands))
        .filter((word) => !/^(?:\*\d+|invalidate)$/.test(word))
        .join(' ')
        .replaceAll('>2 ', '>')
    /** Returns the pushes of the next `ms` of virtual time. */
    const heard = async (ms = 100): Promise<string> => {
      await cluster.run(ms)
      return ask()
    }
    return { ...port, ask, heard }
  }
  const track = async (options = '', portOptions: Parameters<typeof open>[0] = {}) => {
    const port = await open(portOptions)
    await port.ask('HELLO 3')
    expect(await port.ask(`CLIENT TRACKING ON ${options}`)).toBe('+OK')
    return port
  }
  return { cluster, open, track }
}
