// Normalizes the `QUORATE_` environment variables, to undo quirks of containers, shells and Kubernetes.

/** Matches the service addresses that Kubernetes and Docker inject as `..._PORT` variables. */
const serviceAddress = /^(?:tcp|udp|sctp):\/\//

/**
 * Normalizes the `QUORATE_` variables before anything reads them. Empty variables, such as `QUORATE_JOIN=` in a compose file, are unset.
 * Line endings and quotes around a value, which Docker env files leave in, are stripped. Variables that Kubernetes injects for a service
 * named quorate (`QUORATE_PORT=tcp://10.0.0.1:7400`) are removed, and their names are returned.
 */
export function normalizeEnvironment(environment: NodeJS.ProcessEnv): readonly string[] {
  const serviceVariables: string[] = []
  for (const [name, value = ''] of Object.entries(environment)) {
    if (!name.startsWith('QUORATE_')) continue
    const text = value.trim().replace(/^(["'])(.*)\1$/s, '$2')
    if (text === '') delete environment[name]
    else if (name.endsWith('_PORT') && serviceAddress.test(text)) {
      delete environment[name]
      serviceVariables.push(name)
    } else if (text !== value) environment[name] = text
  }
  return serviceVariables
}
