// The names of the log formats and levels, as used in flags and config files.
export const logFormats = ['auto', 'json', 'pretty'] as const

export const logLevels = ['debug', 'info', 'warn', 'error'] as const
export type LogLevel = (typeof logLevels)[number]
