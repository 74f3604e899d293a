// Cleans up our variables, as containers, shells and Kubernetes fill them.

/** The form in which Kubernetes and Docker put the address of a service into its `..._PORT`. */
const serviceAddress = /^(?:tcp|udp|sctp):\/\//

/**
 * Cleans the variables that begin with `QUORATE_`, before anything reads them. An empty one counts as not set, as `QUORATE_JOIN=`
 * in a compose file. A line end or quotes around a value, as files for Docker leave them, are removed. Removes variables that
 * Kubernetes sets for a service named quorate (`QUORATE_PORT=tcp://10.0.0.1:7400`), and returns their names.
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
