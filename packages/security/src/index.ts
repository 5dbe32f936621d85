/** The public API. TLS and SASL have their own entry points, which a server loads only if it uses them. */
export {
  type CertificateOptions,
  DevelopmentCa,
  type IssuedCertificate,
  type IssueOptions,
} from './development-ca.ts'
export { digestCredentialsOf } from './sasl/digest-users.ts'
export {
  decodeJaas,
  fileBytesMax,
  type JaasFile,
  type JaasModule,
  type JaasProperties,
  jaasSection,
  type JaasSection,
  kerberosModuleOf,
  parseJaas,
  readJaasFile,
} from './sasl/jaas.ts'
export { readTlsClientOptions, type TlsClientSettings } from './tls/client-options.ts'
export { describeTlsError } from './tls/tls-errors.ts'
