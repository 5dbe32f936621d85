/** What only Quorate's other packages need. It is unsupported, and may change in any release. */
export { applyJavaSettings, configuredRealm } from './java-settings.ts'
