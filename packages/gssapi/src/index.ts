/** The SASL mechanism GSSAPI (RFC 4752) with Kerberos V5, without a security layer. Importing it loads no native code. */
export { type AcceptorLogin, type AcceptorStep, checkKeytab, GssapiAcceptor } from './acceptor.ts'
export { canonicalHostName } from './host-name.ts'
export { checkTicketCache, GssapiInitiator, type InitiatorLogin } from './initiator.ts'
export { KerberosError, type KerberosErrorCode } from './kerberos-error.ts'
export { defaultRealm } from './native/krb5-settings.ts'
export { loadGssapi } from './native/library.ts'
