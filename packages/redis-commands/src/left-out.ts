// The commands of Redis that Quorate refuses by name (docs/guide/from-redis.md, "Differences").

interface Feature {
  readonly name: string
  readonly commands: string
  readonly advice: string
}

const functions: Feature = {
  name: 'functions',
  commands: 'fcall fcall_ro',
  advice: 'send the code as a script with EVAL or EVALSHA instead',
}

const modules: Feature = {
  name: 'modules',
  commands: 'module',
  advice: 'use the core data types and Lua scripts instead',
}

/** The commands of the usual modules: JSON, search, time series, graphs, and the probabilistic types. */
const MODULE_COMMAND = /^(?:json|ft|ts|graph|bf|cf|cms|topk|tdigest)\.\w{1,24}$/

const features: readonly Feature[] = [
  {
    name: 'geospatial indexes',
    commands:
      'geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore',
    advice: 'use a sorted set with geohashes as scores instead, or a spatial database',
  },
  functions,
  modules,
]

const refusalOf = ({ name, advice }: Feature): string => `Quorate does not support ${name}; ${advice}`

const featureByCommand: ReadonlyMap<string, Feature> = new Map(
  features.flatMap((feature) => feature.commands.split(' ').map((name) => [name, feature])),
)

/**
 * Returns the error message for a command that is left out, or null. Client libraries recognize its beginning, which repeats their
 * spelling as Redis does, and fall back to other commands. `name` is `word` in lower case.
 */
export function leftOutMessageOf(name: string, word: Buffer | undefined): string | null {
  const feature = featureByCommand.get(name) ?? (MODULE_COMMAND.test(name) ? modules : null)
  return feature && `ERR unknown command '${word?.toString('latin1', 0, name.length)}': ${refusalOf(feature)}`
}

/** The error message for the subcommands of FUNCTION that need functions. */
export const noFunctions: string = `ERR ${refusalOf(functions)}`
