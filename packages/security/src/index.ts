/** What every server loads. TLS and SASL have their own entry points, which a server loads only if it uses them. */
export {
  type CertificateOptions,
  DevelopmentCa,
  type IssuedCertificate,
  type IssueOptions,
} from './development-ca.ts'
export { applyKerberosSettings } from './kerberos/client-settings.ts'
export type { PeerAuthentication, PeerAuthenticator } from './peer-sasl/peer-authentication.ts'
export { digestCredentialsOf } from './sasl/digest-users.ts'
export {
  type JaasFile,
  type JaasModule,
  type JaasProperties,
  type JaasSection,
  jaasSection,
  kerberosModuleOf,
  parseJaas,
  readJaasFile,
} from './sasl/jaas.ts'
export { readTlsClientOptions, type TlsClientSettings } from './tls/client-options.ts'
export { describeTlsError } from './tls/tls-errors.ts'
