// The options with which people choose keys.
import type { Command } from 'commander'

/** Both may be repeated. */
export const addSelection = (command: Command): Command =>
  command
    .option('--prefix <text>', 'only keys with this prefix; repeatable', collect)
    .option('--except <text>', 'skip keys with this prefix; repeatable', collect)

const collect = (text: string, before: readonly string[] = []): string[] => [...before, text]
