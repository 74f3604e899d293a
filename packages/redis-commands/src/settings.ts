// The cluster's settings that change what a command does. A program carries them, so that it has the same effect wherever it runs.

export interface CommandSettings {
  /** True at the plain port, where the databases 0 to 15 in arguments mean the databases 16 to 31. */
  readonly isStandalone: boolean
  /** Exactly the keys whose names begin with one of these are locks. If null, commands and values decide. */
  readonly lockPrefixes: readonly Buffer[] | null
}

export const defaultCommandSettings: CommandSettings = { isStandalone: false, lockPrefixes: null }
