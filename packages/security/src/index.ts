/** The public API. TLS and SASL have their own entry points, which a server loads only if it uses them. */
export * from './development-ca.ts'
export { digestCredentialsOf } from './sasl/digest-users.ts'
export * from './sasl/jaas.ts'
export { readTlsClientOptions, type TlsClientSettings } from './tls/client-options.ts'
export { describeTlsError } from './tls/tls-errors.ts'
