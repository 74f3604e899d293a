// The command-line options for selecting keys.
import type { Command } from 'commander'

export const addSelection = (command: Command): Command =>
  command
    .option('--prefix <text>', 'only keys with this prefix; repeatable', collect)
    .option('--except <text>', 'skip keys with this prefix; repeatable', collect)

const collect = (text: string, before: readonly string[] = []): string[] => [...before, text]
