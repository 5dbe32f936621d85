/** What only Quorate's other packages need. It is unsupported, and may change in any release. */
export {
  type FourLetterWord,
  fourLetterWords,
  isKeeperWord,
  type KeeperControlWord,
  type KeeperWord,
  keeperWords,
} from './admin/words.ts'
export type { BackupConfig } from './backup-config.ts'
export { printable } from './config-problem.ts'
export { hasDatabase } from './directories.ts'
export { drainTimeoutMsDefault } from './keys/operation-keys.ts'
export {
  dynamicFilePath,
  formatDynamicFile,
  formatNextFile,
  type MembershipText,
  nextFilePath,
  parseDynamicFile,
  parseNextFile,
} from './membership/dynamic-file.ts'
export {
  identityFileName,
  membershipFileName,
  type MembershipFiles,
} from './membership/membership-files.ts'
export { dynamicFileOf } from './path-readings.ts'
export { absolutePath, isSameDirectory, isSameFileSystem } from './paths.ts'
export type { AutopilotConfig } from './scaling/autopilot-config.ts'
export { type ClientTlsConfig, withSecurePort } from './security/client-tls-config.ts'
export type { KerberosConfig } from './security/kerberos-config.ts'
export type { PeerSaslConfig } from './security/peer-sasl-config.ts'
export type { PeerTlsConfig } from './security/peer-tls-config.ts'
export type { ClientSaslConfig } from './security/sasl-config.ts'
export { type AuditConfig, isJavaSubject } from './security/security-config.ts'
export type { StoreConfig, TlsConfig } from './security/tls-config.ts'
export type { ConnectionThrottleOptions } from './server-config.ts'
export { editConfigBytes, isUtf16, readTextFile } from './sources/config-text.ts'
export { describeStrayCharacters, strayCharacterIn } from './values/stray-characters.ts'
export { editZooCfg, setZooCfgKey, zooCfgValue } from './zoo-cfg-edit.ts'
