export { type CertificateSpec, createAuthority, createCertificate, type KeyPair } from './create.ts'
