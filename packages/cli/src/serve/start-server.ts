// Starts the server in this process, and turns the way it ends into an exit code.
import { serve, type ServeFlags, type ServerExit, SetupError } from '@quorate/server'
import { useColor } from '../terminal/color.ts'
import type { CliContext } from '../context.ts'
import { type ExitCode, exitCodeOf, exitCodes, UsageError } from '../exit-code.ts'

/** @throws UsageError for settings that contradict each other, before anything is opened. */
export async function startServer(flags: ServeFlags, context: CliContext): Promise<ExitCode> {
  const { err, signal } = context
  const { errIsTerminal } = context.screen
  const color = useColor('auto', errIsTerminal)
  try {
    return exitCodeOfServer(await serve(flags, { err, errIsTerminal, color, signal, force }))
  } catch (error) {
    throw error instanceof SetupError ? new UsageError(error.message, error.hint) : error
  }
}

export const exitCodeOfServer = (exit: ServerExit): ExitCode =>
  typeof exit === 'string' ? exitCodes[exit] : exitCodeOf(exit)

const force = (): void => process.exit(exitCodes.interrupted)
