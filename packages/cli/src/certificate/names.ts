// The names of the files that `quorate certificate` creates: `ca.pem` and `ca-key.pem` for the CA, and `n1.pem` and `n1-key.pem` for a
// node.
import path from 'node:path'

export const AUTHORITY = 'ca'

export const certificateFile = (directory: string, name: string): string =>
  path.join(directory, `${name}.pem`)
export const keyFile = (directory: string, name: string): string => path.join(directory, `${name}-key.pem`)
