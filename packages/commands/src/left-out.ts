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

const features: readonly Feature[] = [
  {
    name: 'the expiry of single fields',
    commands:
      'hexpire hexpireat hexpiretime hgetex hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex httl',
    advice: 'store each field as a key with its own time to live instead',
  },
  {
    name: 'geospatial indexes',
    commands:
      'geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore',
    advice: 'use a sorted set with geohashes as scores instead, or a spatial database',
  },
  functions,
]

const refusalOf = ({ name, advice }: Feature): string => `Quorate does not support ${name}; ${advice}`

/** The error message for each unsupported command. Client libraries recognize its prefix, and fall back to other commands. */
export const leftOutCommands: ReadonlyMap<string, string> = new Map(
  features.flatMap((feature) =>
    feature.commands.split(' ').map((name) => [name, `ERR unknown command '${name}': ${refusalOf(feature)}`]),
  ),
)

/** The error message for the subcommands of FUNCTION that need functions. */
export const noFunctions: string = `ERR ${refusalOf(functions)}`
