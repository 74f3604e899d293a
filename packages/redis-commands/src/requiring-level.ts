// Refuses commands until the cluster has the feature level at which all its leaders serve them.
import { unsupported } from './arguments.ts'
import type { KeyCommand, KeyCommands } from './command.ts'
import { hasLevel } from './host.ts'

/** The refusal begins like that of an older Redis, because client libraries then fall back to other commands. */
export function requiringLevel(commands: KeyCommands, level: number, feature: string): KeyCommands {
  const guarded = (name: string, command: KeyCommand): KeyCommand => ({
    ...command,
    run: (args, context) =>
      hasLevel(context.host, level)
        ? command.run(args, context)
        : unsupported(
            `ERR unknown command '${name}': ${feature} needs a finalized upgrade; upgrade all nodes, and run: quorate finalize-upgrade`,
          ),
  })
  return Object.fromEntries(Object.entries(commands).map(([name, one]) => [name, guarded(name, one)]))
}
