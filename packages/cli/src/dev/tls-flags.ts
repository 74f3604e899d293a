// The flags and certificate paths with which `quorate dev --tls` starts its nodes.
import path from 'node:path'
import { AUTHORITY, certificateFile, keyFile } from '../certificate/names.ts'

export const certificateDirectory = (directory: string): string => path.join(directory, 'certs')

export function tlsFlags(directory: string, id: string): string[] {
  const certificates = certificateDirectory(directory)
  const [cert, key] = [certificateFile(certificates, id), keyFile(certificates, id)]
  const ca = certificateFile(certificates, AUTHORITY)
  return ['--tls-cert', cert, '--tls-key', key, '--tls-ca', ca, '--tokens']
}
