/** What only Quorate's other packages need. It is unsupported, and may change in any release. */
export { serverSettingsSchema } from './v1/contract/settings.ts'
export type { ForgottenSubtree } from './v1/contract/timeline.ts'
