/** Command-line flags by name. A flag that takes no value is set to `true`. */
export type Flags = Readonly<Record<string, string | number | true>>

/** Returns the arguments of a command: `--name value` for each flag, and `--name` where the value is true. */
export function flagsOf(flags: Flags): string[] {
  return Object.entries(flags).flatMap(([name, value]) =>
    value === true ? [`--${name}`] : [`--${name}`, String(value)],
  )
}
