// Normalizes the `QUORATE_` environment variables, to undo quirks of containers, shells and Kubernetes.

/** Matches the service addresses that Kubernetes and Docker inject as `..._PORT` variables. */
const serviceAddress = /^(?:tcp|udp|sctp):\/\//

/**
 * Normalizes the `QUORATE_` variables before anything reads them:
 * - Unsets empty variables, such as `QUORATE_JOIN=` in a compose file.
 * - Strips line endings and surrounding quotes, which Docker env files leave in.
 * - Removes the variables that Kubernetes injects for a service named quorate, such as `QUORATE_PORT=tcp://10.0.0.1:7400`, and returns
 *   their names.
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
