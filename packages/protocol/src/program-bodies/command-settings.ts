// The cluster's settings that change what a command does. A program carries them, so that it has the same effect wherever it runs.

export interface CommandSettings {
  /** False at the plain port, where the databases 0 to 15 in arguments mean the stored databases 16 to 31. */
  readonly isCluster: boolean
  /** Exactly the keys whose names begin with one of these are locks. If null, commands and values decide. */
  readonly lockPrefixes: readonly Buffer[] | null
}

export const defaultCommandSettings: CommandSettings = { isCluster: true, lockPrefixes: null }

/** The number of stored databases: sixteen for each port. */
export const DATABASES = 32
