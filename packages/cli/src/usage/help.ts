// Formats the examples at the end of a command's help.

/** Formats pairs of a command line and its purpose. */
export function examples(...lines: readonly (readonly [command: string, purpose: string])[]): string {
  return `\nExamples:\n${lines.map(([command, purpose]) => `  ${command}\n      ${purpose}\n`).join('')}`
}
