/** What only Quorate's other packages need. It is unsupported, and may change in any release. */
export { applyKerberosSettings } from './kerberos/client-settings.ts'
export type { PeerAuthentication, PeerAuthenticator } from './peer-sasl/peer-authentication.ts'
export type { LiveJaas } from './sasl/live-jaas.ts'
export { saslKeyOf, userSasl } from './sasl/user-sasl.ts'
export { peerCertificateOf } from './peer-tls/handshake.ts'
