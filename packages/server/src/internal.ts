/** What only Quorate's other packages need. It is unsupported, and may change in any release. */
export { describeStrayCharacters } from './config/values/stray-characters.ts'
export { buildVersion } from './monitoring/server-version.ts'
export { admitHttpConnection } from './network/descriptor-shares.ts'
export { applyKerberosSettings } from './security/kerberos/client-settings.ts'
